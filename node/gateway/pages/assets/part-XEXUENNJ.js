import{a as i}from"./part-VRAHRZ5L.js";import{c as e}from"./part-PXHZF2D5.js";async function a(){return(await e()).map(t=>i(t==="chat"?"endsOtherCall":"mutesMeeting")).join(" ")}async function l(t){t.title=`${t.getAttribute("aria-label")}
${await a()}`.trim()}export{a,l as b};
