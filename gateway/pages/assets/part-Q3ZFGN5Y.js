import{b as E,g as S}from"./part-AEUBGXWI.js";import{b as k}from"./part-BUXANKSB.js";import{a,c as y,d as u,e as w}from"./part-2HOVOHXM.js";import{b as h,c as b}from"./part-V5273XNH.js";import{a as v}from"./part-NOPIZUOC.js";import{a as f}from"./part-HYPTQDHY.js";import{b as x,c as m,d as o}from"./part-O54SZHGL.js";import{a as c}from"./part-OCTPFBOR.js";import{a as g}from"./part-MAPWR3MI.js";var C=`/* The parts of the messages page that are loaded when chosen. */

.messages-sheet {
  width: min(440px, 100% - 16px);
  max-width: none;
  max-height: min(680px, 100% - 16px);
  margin-top: max(8px, 8vh);
  padding: 0;
  border: 1px solid var(--line);
  border-radius: var(--radius);
  background: var(--bg);
  color: inherit;
  box-shadow: var(--shadow);
}

.messages-sheet::backdrop {
  background: rgb(0 0 0 / 45%);
}

.messages-sheet .sheet-body {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 10px;
  padding: 8px 18px 18px;
}

.messages-sheet .sheet-title {
  display: flex;
  align-items: center;
  justify-content: space-between;
  margin-inline-end: -10px;
}

.outcome:empty {
  position: absolute;
}

.found-people {
  max-height: 260px;
  overflow-y: auto;
}

.found-people :is(button, label) {
  display: flex;
  align-items: center;
  gap: 11px;
  width: 100%;
  min-height: 54px;
  padding: 4px 8px;
  border: 0;
  border-radius: 12px;
  background: none;
  text-align: start;
  cursor: pointer;
  outline-offset: -3px;
}

.found-people :is(button, label):hover {
  background: var(--raised);
}

:is(.messages-sheet, .people-pane) input:is([type="checkbox"], [type="radio"]) {
  flex: none;
  width: 20px;
  min-height: 20px;
  margin: 0;
  accent-color: var(--accent);
}

.messages-sheet fieldset {
  margin: 0;
  padding: 0;
  border: 0;
}

.account-section {
  margin-top: 16px;
  border-top: 1px solid var(--line);
}

.own-picture {
  margin-bottom: 10px;
}

.own-picture .person-avatar {
  width: 56px;
  height: 56px;
  margin-inline-end: 6px;
  font-size: 1.2rem;
}

.ringing {
  position: fixed;
  inset: 12px 12px auto;
  z-index: 8;
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 12px;
  max-width: 380px;
  margin-inline: auto;
  padding: 16px;
  border: 2px solid var(--accent);
  border-radius: var(--radius);
  background: var(--surface);
  box-shadow: var(--shadow);
}

.ringing .person-avatar {
  width: 52px;
  height: 52px;
  font-size: 1.1rem;
}

.ringing bdi {
  justify-self: start;
  max-width: 100%;
}

.ringing-actions {
  display: grid;
  grid-template-columns: 1fr 1fr;
  gap: 10px;
  width: 100%;
}

.emoji-groups,
.emoji-grid {
  display: grid;
  grid-template-columns: repeat(9, 1fr);
}

.emoji-grid {
  align-content: start;
  height: 280px;
  overflow-y: auto;
}

:is(.emoji-groups, .emoji-grid) button {
  min-width: 0;
  height: 40px;
  padding: 0;
  border: 0;
  border-radius: 8px;
  background: none;
  font-size: 1.4rem;
  outline-offset: -3px;
}

:is(.emoji-groups, .emoji-grid) button:hover,
.emoji-groups [aria-pressed="true"] {
  background: var(--raised-hover);
}

.emoji-groups {
  padding-bottom: 6px;
  border-bottom: 1px solid var(--line);
}

.people-pane h2 {
  margin-top: 16px;
  font-size: 0.86rem;
  color: var(--muted);
}

.people-pane .field + .field {
  margin-top: 4px;
}

.people-pane select.language {
  width: 100%;
  min-height: 46px;
}

.group-notice {
  padding: 8px 12px;
  border-inline-start: 3px solid var(--accent);
  border-radius: 5px;
  background: color-mix(in srgb, var(--accent) 9%, transparent);
}

.phone-number,
.notifications {
  margin-top: 16px;
  border-top: 1px solid var(--line);
}

.notifications .here {
  display: flex;
  align-items: center;
  gap: 8px;
}

.here p {
  flex: 1;
}

.here button {
  flex: none;
}

.period {
  display: grid;
  grid-template-columns: minmax(0, 1fr) minmax(0, 1fr) auto;
  align-items: end;
  gap: 8px 4px;
}

.period input[type="time"] {
  min-width: 0;
  padding: 6px;
  font-size: 0.92rem;
}

.week {
  display: grid;
  grid-column: 1 / -1;
  grid-template-columns: repeat(7, 1fr);
}

.week label {
  display: grid;
  justify-items: center;
  gap: 2px;
  padding: 2px 0;
  color: var(--muted);
  font-size: 0.8rem;
}
`;v(C);var J=5e3;function O(n,...t){let[,i]=a(0);u(()=>{let e=S(()=>i(s=>s+1)),r=t.map(s=>n.on(s,e));return()=>{for(let s of r)s()}},[n])}function R(){let[n,t]=a(""),[i,e]=a(!1),r=p=>{t(""),e(!0),p().then(l=>typeof l=="string"?l:"",k).then(t).then(()=>e(!1))};return{note:n,isBusy:i,run:r,submit:p=>d=>{d.preventDefault();let l=d.currentTarget;i||r(()=>p(Object.fromEntries(new FormData(l)),l))}}}function A({text:n}){return o("p",{class:"note outcome",role:"status",children:n})}function D({label:n,note:t,children:i}){return o("label",{class:"field",children:[o("span",{class:"label",children:n}),i,t!==void 0&&o("span",{class:"note",children:t})]})}function X({text:n,press:t,look:i="quiet"}){return o("button",{type:"button",class:`${i} small`,onClick:t,children:n})}function _({text:n,look:t="quiet"}){return o("button",{type:"submit",class:`${t} small`,children:n})}function $({text:n,question:t,press:i}){let[e,r]=a(!1);return y(()=>{let p=e?setTimeout(()=>r(!1),J):void 0;return()=>clearTimeout(p)},[e]),o(X,{text:e?t:n,press:()=>{r(!e),e&&i()}})}function I({text:n,label:t,children:i}){let[e,r]=a(!1);return o(x,{children:[o("button",{type:"button",class:"quiet small","aria-label":t,"aria-expanded":e,onClick:()=>r(!e),children:n}),e&&o("div",{class:"deeds",children:i})]})}function U({client:n,user:t,status:i}){let e=E(n,t),[r,s]=a("");return o("span",{class:"person-avatar","aria-hidden":"true","data-status":i,style:{"--hue":b(t)},children:[h(n.name(t)),e!==void 0&&e!==r&&o("img",{src:e,alt:"",onError:()=>s(e)})]})}function V({client:n,user:t,line:i=""}){let e=n.name(t);return o("span",{class:"person",children:[o("span",{class:"talk-name",dir:"auto",children:e}),o("span",{class:"talk-line",children:[e===t?"":t,i].filter(Boolean).join(" \xB7 ")})]})}function G({element:n}){let t=w(null);return u(()=>t.current?.replaceChildren(n),[n]),o("div",{ref:t})}function K(n,t,i=()=>{}){let e=c("dialog",{class:"messages-sheet",attrs:{"aria-label":n}}),r=()=>e.close();e.addEventListener("mousedown",({target:s})=>s===e&&r()),e.addEventListener("close",()=>{window.removeEventListener("hashchange",r),m(null,e),e.remove(),i()}),window.addEventListener("hashchange",r),m(o("div",{class:"sheet-body",children:[o("div",{class:"sheet-title",children:[o("h2",{children:n}),o("button",{type:"button",class:"plain","aria-label":g("close"),onClick:r,children:o(f,{name:"close"})})]}),t(r)]}),e),document.body.append(e),e.showModal(),e.querySelector("input, textarea")?.focus()}export{O as a,R as b,A as c,D as d,X as e,_ as f,$ as g,I as h,U as i,V as j,G as k,K as l};
