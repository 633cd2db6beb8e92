function n({hosts:t,coHosts:o},e){return t?.includes(e)?"host":o?.includes(e)?"coHost":void 0}export{n as a};
