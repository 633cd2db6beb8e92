import{d as s}from"./part-AEUBGXWI.js";import{a as d}from"./part-NOPIZUOC.js";import{a as o}from"./part-OCTPFBOR.js";import{a as r}from"./part-MAPWR3MI.js";var l=`/* The dialog over the whole page. */

.viewer {
  display: flex;
  flex-direction: column;
  width: 100%;
  max-width: none;
  height: 100%;
  max-height: none;
  padding: 0;
  border: 0;
  background: #0f1214;
  color: #f0ede7;
}

.viewer > header {
  display: flex;
  align-items: center;
  gap: 4px;
  padding: 8px 8px 8px 18px;
}

.viewer h2 {
  flex: 1;
}

.viewer .plain {
  color: inherit;
}

.viewer > header .plain:is(:hover, :hover:enabled) {
  background: rgb(255 255 255 / 14%);
}

.viewer-stage {
  display: flex;
  flex: 1;
  flex-direction: column;
  gap: 12px;
  min-height: 0;
  overflow: auto;
  padding: 4px 8px calc(12px + env(safe-area-inset-bottom));
}

.viewer-stage > * {
  margin: auto;
}

.viewer-stage > :is(img, video) {
  max-width: 100%;
  min-height: 0;
  max-height: 100%;
  background: center / contain no-repeat;
  object-fit: contain;
}

.viewer-stage > img {
  cursor: zoom-in;
}

.viewer-stage > .zoomed {
  flex: none;
  max-width: none;
  max-height: none;
  cursor: zoom-out;
}

.viewer-stage > .mirrored {
  scale: -1 1;
}

.viewer-stage > button {
  flex: none;
  margin-block: 0;
}
`;function E(t,c,g,h){d(l);let i=()=>e.close(),n=s("close",r("close"),i),a=o("div",{class:"viewer-stage",on:{click:({target:p})=>p===a&&i()}},...g),m=o("header",{},o("h2",{text:t,attrs:{dir:"auto"}}),...c,n),e=o("dialog",{class:"viewer",attrs:{"aria-label":t}},m,a);return e.addEventListener("close",()=>{window.removeEventListener("hashchange",i),e.remove(),h()}),window.addEventListener("hashchange",i),document.body.append(e),e.showModal(),n.focus(),e}export{E as a};
