function u(e){let n=new URLSearchParams(location.search);return n.get("room")===e?n.get("chat")??void 0:void 0}function m(){}function l(){return Promise.resolve()}export{u as a,m as b,l as c};
