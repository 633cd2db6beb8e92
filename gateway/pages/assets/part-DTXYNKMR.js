function n(t){return{url:r(),token:t.trim()}}function r(){return`${location.protocol==="https:"?"wss":"ws"}://${location.host}`}export{n as a,r as b};
