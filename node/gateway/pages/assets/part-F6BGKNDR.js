import{a as i}from"./part-ZLFM7M6T.js";import{b as e}from"./part-X5SVKFAH.js";async function a(){return(await e()).map(t=>i(t==="chat"?"endsOtherCall":"mutesMeeting")).join(" ")}async function l(t){t.title=`${t.getAttribute("aria-label")}
${await a()}`.trim()}export{a,l as b};
