import{a as Oe}from"./part-6VRCRXNE.js";import{a as K,b as A,d as Dt,e as ie}from"./part-IUBZ5O3W.js";import{c as Nt}from"./part-ZNOKWCHC.js";import{a as Ht,b as ee,c as R,d as y,e as x,f as N,g as D}from"./part-AEUBGXWI.js";import{a as Tt,b as Ae}from"./part-WLO7QWF6.js";import{a as j,b as C}from"./part-BUXANKSB.js";import{a as te,b as Rt,g as It,h as Ut}from"./part-2T6IF4IT.js";import{a as Lt,b as Ct,c as S,d as St,e as At,f as U,g as Pt,h as Q,i as Ot,j as W,k as Bt,l as Z,m as Pe}from"./part-YCOL2ARR.js";import{b as ft,c as mt,d as gt,e as vt,f as wt,g as bt,h as yt,i as Se,j as Y,k as xt,l as kt,m as Et,n as Mt}from"./part-34GWMXFB.js";import{a}from"./part-U2DLBVEG.js";import{b as J,d as pt,f as ut}from"./part-TE765TJL.js";import{a as ht}from"./part-QBWJXC2P.js";import{a as Le,b as st,c as ot,e as Ce,f as rt,g as at,h as $}from"./part-YHKKFVFF.js";import{c as Qe}from"./part-LIA5QLE2.js";import{c as dt}from"./part-V5273XNH.js";import"./part-FCIRS5PW.js";import{b as lt,c as ct,d as z}from"./part-UUFHYQKS.js";import{a as ke,b as G,d as H,e as Te,f as it,h as nt,i as F}from"./part-U2424LDC.js";import{b as k,c as X}from"./part-BYHADL6A.js";import{a as o,b as v,c as P,d as p}from"./part-OCTPFBOR.js";import{b as E}from"./part-JCGCRTYA.js";import{a as tt}from"./part-MAPWR3MI.js";import{b as Ee,c as Ze,d as Me,g as et,l as L}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var qt=`/* Files in a conversation: pictures, voice, uploads, the tray and the viewer. */

.picture {
  position: relative;
  display: block;
  max-width: 100%;
  margin: 3px 0 0;
  padding: 0;
  overflow: hidden;
  border: 0;
  border-radius: 10px;
  background: var(--raised);
}

.picture > :is(img, canvas) {
  position: absolute;
  inset: 0;
  width: 100%;
  height: 100%;
}

.picture > img {
  object-fit: scale-down;
}

.picture-play,
.picture-mark {
  position: absolute;
  border-radius: 999px;
  background: rgb(10 12 14 / 62%);
  color: #fff;
}

.picture-play {
  inset: 0;
  display: grid;
  place-items: center;
  width: 44px;
  height: 44px;
  margin: auto;
}

.picture-play .icon,
.voice [data-icon="play"] .icon {
  fill: currentcolor;
}

.picture-mark {
  bottom: 6px;
  inset-inline-start: 6px;
  padding: 1px 8px;
  font-size: 0.75rem;
  font-weight: 600;
  white-space: nowrap;
}

.card {
  display: flex;
  align-items: center;
  gap: 10px;
  min-width: 0;
  padding: 4px 2px;
  color: inherit;
  text-decoration: none;
}

.card > span {
  display: grid;
  flex: 1;
  min-width: 0;
}

.card-name {
  font-weight: 600;
}

.voice {
  display: flex;
  align-items: center;
  gap: 8px;
  width: 260px;
  max-width: 100%;
}

.voice > button {
  margin-inline-start: -6px;
  color: var(--accent);
}

.voice > input {
  min-width: 0;
  min-height: 44px;
  padding: 0;
  border: 0;
  background: none;
  accent-color: var(--accent);
}

.voice-time,
.recording-time {
  font-variant-numeric: tabular-nums;
  white-space: nowrap;
}

.voice-time {
  color: var(--muted);
  font-size: 0.82rem;
}

.recording-time {
  display: flex;
  flex: 1;
  align-items: center;
  align-self: center;
  gap: 10px;
}

.recording-time::before {
  content: "";
  width: 10px;
  height: 10px;
  border-radius: 50%;
  background: var(--live);
}

.upload .bubble {
  width: 320px;
  padding-inline-end: 2px;
  cursor: default;
}

.upload progress {
  width: 100%;
  accent-color: var(--accent);
}

.attach {
  display: grid;
  gap: 8px;
  margin: 6px 12px 0;
  padding: 12px;
  border-radius: 12px;
  background: var(--surface);
}

.tray {
  display: flex;
  gap: 8px;
  overflow-x: auto;
  padding: 8px 12px 2px;
}

.tray .card {
  flex: none;
  max-width: 250px;
  padding: 4px 0 4px 8px;
  border-radius: 12px;
  background: var(--surface);
}

.tray img {
  width: 48px;
  height: 48px;
  border-radius: 8px;
  object-fit: cover;
}

.tray .card-name,
.viewer h2 {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
}

.thread[data-dropping]::after {
  content: attr(data-drop-hint);
  position: absolute;
  inset: 10px;
  z-index: 4;
  display: grid;
  place-items: center;
  border: 2px dashed var(--accent);
  border-radius: var(--radius);
  background: color-mix(in srgb, var(--bg) 88%, transparent);
  color: var(--accent);
  font-weight: 650;
  pointer-events: none;
}
`;var _t=`/* Messages: a list and a conversation side by side; on a phone one at a time. */

.messages-page {
  height: 100%;
}

.join-header .quiet .icon {
  width: 20px;
  height: 20px;
}

.join-header .tagline {
  flex: 1;
}

.desk {
  position: relative;
  display: grid;
  grid-template-columns: minmax(270px, 340px) minmax(0, 1fr);
  height: 100%;
}

.desk-side {
  display: flex;
  flex-direction: column;
  min-height: 0;
  border-inline-end: 1px solid var(--line);
}

.desk-head {
  display: flex;
  align-items: center;
  gap: 6px;
  padding-block: 12px 8px;
  padding-inline: 16px 6px;
}

.desk-head .brand span {
  display: none;
}

.who {
  flex: 1;
  min-width: 0;
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
  font-weight: 650;
}

.notice {
  position: absolute;
  top: 8px;
  left: 50%;
  z-index: 6;
  display: flex;
  align-items: center;
  gap: 12px;
  width: max-content;
  max-width: calc(100% - 20px);
  padding: 7px 14px;
  min-height: 40px;
  border-radius: 20px;
  background: var(--surface);
  box-shadow: var(--shadow);
  font-size: 0.92rem;
  transform: translateX(-50%);
  /* Another tab takes the connection over in a blink: only a longer break is worth a notice. */
  animation: fade-in 0.2s 0.7s both;
}

@keyframes fade-in {
  from {
    opacity: 0;
  }
}

.tabs {
  display: grid;
  grid-template-columns: auto auto auto;
  gap: 4px;
  margin: 0 12px 4px;
  padding: 4px;
  border-radius: 12px;
  background: var(--raised);
}

.tab {
  display: flex;
  align-items: center;
  justify-content: center;
  gap: 6px;
  min-height: 38px;
  padding: 4px 6px;
  border: 0;
  border-radius: 9px;
  background: none;
  font-size: 0.92rem;
  font-weight: 600;
  overflow-wrap: normal;
}

.tab[aria-pressed="true"] {
  background: var(--surface);
}

.unread {
  min-width: 22px;
  padding: 1px 7px;
  border-radius: 11px;
  background: var(--accent);
  color: var(--on-accent);
  font-size: 0.78rem;
  font-weight: 700;
  text-align: center;
}

.pane {
  flex: 1;
  min-height: 0;
  overflow-y: auto;
  padding: 0 8px 12px;
}

.search-form {
  padding: 4px 12px 8px;
}

.search-pane .talks {
  padding: 0 8px;
}

.search-form input {
  min-height: 40px;
  padding: 6px 13px;
}

.search-pane {
  max-height: 100%;
  overflow-y: auto;
}

.search-pane > .small {
  margin: 6px 12px;
}

.talk {
  display: grid;
  grid-template: "face name time" auto "face line count" auto / auto minmax(0, 1fr) auto;
  align-items: center;
  gap: 1px 11px;
  width: 100%;
  min-height: 64px;
  padding: 8px 10px;
  border: 0;
  border-radius: 12px;
  background: none;
  text-align: start;
}

.talk:hover {
  background: color-mix(in srgb, var(--raised) 60%, transparent);
}

.talk[aria-current] {
  background: var(--raised);
}

/* Out of sight until it has the focus. */
.desk > .skip {
  position: absolute;
  z-index: 7;
  margin: 8px;
}

.desk > .skip:not(:focus) {
  clip-path: inset(50%);
}

.ringing-place {
  display: contents;
}

.archive {
  width: 100%;
  margin-bottom: 4px;
}

.unread.marked {
  min-width: 0;
  padding: 7px;
}

.person-avatar > img {
  position: absolute;
  inset: 0;
  width: 100%;
  height: 100%;
  border-radius: 50%;
  object-fit: cover;
}

:is(.desk, .messages-sheet) .person-avatar {
  position: relative;
}

.talk .person-avatar,
.face .person-avatar,
.people-rows .person-avatar {
  grid-area: face;
  width: 42px;
  height: 42px;
  font-size: 0.92rem;
}

.person-avatar[data-status]::after {
  content: "";
  position: absolute;
  inset-inline-end: -1px;
  bottom: -1px;
  width: 12px;
  height: 12px;
  border: 2px solid var(--bg);
  border-radius: 50%;
  background: #9b968c;
}

.person-avatar[data-status="STATUS_ONLINE"]::after {
  background: var(--good);
}

.person-avatar[data-status="STATUS_AWAY"]::after,
.person-avatar[data-status="STATUS_BUSY"]::after {
  background: var(--warning);
}

.talk-name {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
  font-weight: 620;
}

.talk time {
  color: var(--muted);
  font-size: 0.78rem;
}

.talk-line {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
  color: var(--muted);
  font-size: 0.88rem;
}

.writing {
  color: var(--accent);
}

.marks {
  display: inline-flex;
  align-items: center;
  justify-content: flex-end;
  gap: 4px;
  min-height: 22px;
}

.unread.muted {
  background: var(--raised-hover);
  color: var(--text);
}

.sign .icon {
  display: block;
  width: 15px;
  height: 15px;
  color: var(--muted);
}

.people-pane {
  padding: 4px 16px 16px;
}

.find {
  display: grid;
  gap: 8px;
}

.people-rows li {
  display: flex;
  align-items: center;
  gap: 8px;
  min-height: 58px;
  padding: 6px 0;
}

.people-rows .talk-line {
  white-space: normal;
  line-height: 1.25;
}

.people-rows button,
.people-rows input {
  flex: none;
}

.people-rows li {
  flex-wrap: wrap;
}

.people-rows .deeds {
  flex-basis: 100%;
}

.person {
  display: grid;
  flex: 1;
  min-width: 0;
}

@media (min-width: 44.01rem) {
  .narrow-only {
    display: none;
  }
}

@media (max-width: 44rem) {
  .desk {
    grid-template-columns: minmax(0, 1fr);
  }

  .desk-side {
    border-inline-end: 0;
  }

  .desk[data-open] .desk-side,
  .desk:not([data-open]) .desk-thread {
    display: none;
  }

  .join-header .tagline {
    display: none;
  }
}

.offer {
  display: flex;
  align-items: center;
  gap: 6px;
  padding-block: 8px;
  padding-inline: 16px 8px;
  border-top: 1px solid var(--line);
  color: var(--muted);
  font-size: 0.88rem;
}

.offer span {
  flex: 1;
}

.offer button {
  flex: none;
}

.switch {
  display: flex;
  align-items: center;
  gap: 10px;
  min-height: 36px;
  font-size: 0.92rem;
}
`;var jt=`/* One conversation. */

.desk-thread {
  display: grid;
  min-width: 0;
  min-height: 0;
}

.desk-thread > .empty {
  place-self: center;
}

.thread {
  position: relative;
  display: flex;
  flex-direction: column;
  min-width: 0;
  min-height: 0;
}

.thread-head {
  display: flex;
  align-items: center;
  gap: 10px;
  padding-block: 9px;
  padding-inline: 18px 12px;
  border-bottom: 1px solid var(--line);
}

.changes-bar,
.replies-bar {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: 10px;
  padding: 6px 18px;
  border-bottom: 1px solid var(--line);
}

.changes-bar {
  border-top: 1px solid var(--line);
  border-bottom: 0;
  color: var(--muted);
}

.thread-head h2 {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
}

.members,
.forward {
  max-height: 45%;
  overflow-y: auto;
  padding: 6px 18px 12px;
  border-bottom: 1px solid var(--line);
  background: var(--surface);
}

.members > *,
.forward > * {
  margin-top: 8px;
}

.members > .talk-line {
  overflow-wrap: anywhere;
  white-space: normal;
}

.pinned {
  display: flex;
  flex: none;
  align-items: center;
  gap: 9px;
  min-height: 40px;
  padding: 4px 18px;
  border: 0;
  border-bottom: 1px solid var(--line);
  background: var(--surface);
  text-align: start;
}

.pinned .talk-line:first-of-type {
  flex: 1;
}

.forward .talk-name {
  grid-row: 1 / 3;
}

.readers {
  white-space: normal;
}

.join-group {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  justify-content: space-between;
  gap: 10px;
  padding: 12px 18px calc(12px + env(safe-area-inset-bottom));
  border-top: 1px solid var(--line);
}

.compose {
  position: relative;
}

.matches {
  position: absolute;
  right: 12px;
  bottom: 100%;
  left: 12px;
  z-index: 3;
  overflow: hidden;
  border: 1px solid var(--line);
  border-radius: 12px;
  background: var(--surface);
  box-shadow: var(--shadow);
}

.matches li {
  display: flex;
  align-items: center;
  gap: 10px;
  min-height: 44px;
  padding: 5px 12px;
  cursor: pointer;
}

.matches li[aria-selected="true"] {
  background: var(--raised);
}

.matches .person-avatar {
  width: 30px;
  height: 30px;
  font-size: 0.75rem;
}

.found .bubble {
  outline: 2px solid var(--accent);
}

.meant .bubble {
  box-shadow: inset 3px 0 0 var(--warning);
}

.invite {
  display: flex;
  gap: 8px;
}

.invite .quiet {
  flex: none;
}

.log-area {
  position: relative;
  display: flex;
  flex: 1;
  min-height: 0;
}

.to-end {
  position: absolute;
  inset-inline-end: 18px;
  bottom: 12px;
  box-shadow: var(--shadow);
}

.to-end .unread {
  position: absolute;
  top: -10px;
  white-space: nowrap;
}

.unread-line {
  display: flex;
  align-items: center;
  gap: 12px;
  margin-top: 12px;
  color: var(--accent);
  font-size: 0.84rem;
  font-weight: 620;
}

.unread-line::before,
.unread-line::after {
  content: "";
  flex: 1;
  border-top: 1px solid;
}

.said-log {
  flex: 1;
  min-width: 0;
  min-height: 0;
  overflow-y: auto;
  overflow-anchor: none;
  padding: 6px 18px 12px;
}

.said-log:focus-visible {
  outline-offset: -3px;
}

.said {
  display: flex;
  flex-direction: column;
  align-items: flex-start;
  gap: 4px;
  margin-top: 10px;
}

.said.joined {
  margin-top: 3px;
}

.said.own {
  align-items: flex-end;
}

.said-row {
  display: flex;
  align-items: center;
  gap: 2px;
  width: 100%;
}

.own .said-row {
  flex-direction: row-reverse;
}

.said-more {
  min-width: 32px;
  min-height: 32px;
  padding: 0;
  color: var(--muted);
}

.said-more .icon {
  stroke-width: 3;
}

.said:not(:hover, :focus-within) .said-more {
  opacity: 0;
}

.call-card {
  display: inline-flex;
  align-items: center;
  gap: 10px;
  font-weight: 600;
  vertical-align: middle;
}

.call-card[data-outcome="missed"] .icon {
  color: var(--danger);
}

.bubble {
  display: flow-root;
  max-width: min(560px, 84%);
  padding: 7px 12px 6px;
  border-radius: 16px;
  border-end-start-radius: 5px;
  background: var(--surface);
  cursor: pointer;
}

.own .bubble {
  border-end-start-radius: 16px;
  border-end-end-radius: 5px;
  background: color-mix(in srgb, var(--accent) 20%, var(--surface));
  /* The usual grey lacks contrast on this colour. */
  --muted: color-mix(in srgb, var(--text) 76%, var(--surface));
}

.bubble .chat-name {
  display: block;
  font-size: 0.82rem;
  color: hsl(var(--hue) 48% 30%);
}

.words {
  white-space: pre-wrap;
}

.gone .words {
  color: var(--muted);
  font-style: italic;
}

.quote {
  display: block;
  width: 100%;
  margin-bottom: 4px;
  padding: 3px 9px;
  border: 0;
  border-inline-start: 3px solid var(--accent);
  border-radius: 5px;
  background: color-mix(in srgb, var(--accent) 9%, transparent);
  color: var(--muted);
  font-size: 0.86rem;
  text-align: start;
}

.bubble-foot {
  float: inline-end;
  display: inline-flex;
  align-items: center;
  gap: 6px;
  margin-block-start: 6px;
  margin-inline-start: 12px;
  color: var(--muted);
  font-size: 0.72rem;
  line-height: 1.3;
}

.ticks {
  display: inline-flex;
  min-width: 12px;
}

.ticks .icon {
  width: 13px;
  height: 13px;
  stroke-width: 2.4;
}

.ticks .icon + .icon {
  margin-inline-start: -8px;
}

.ticks[data-tick="read"] {
  color: var(--accent);
}

.ticks[data-tick="sending"]::before {
  content: "";
  width: 8px;
  height: 8px;
  border: 1.5px solid currentcolor;
  border-radius: 50%;
}

.ticks[data-tick="failed"]::before {
  content: "!";
  color: var(--danger);
  font-weight: 700;
}

.reactions,
.deeds,
.choices {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 5px;
}

.own .choices,
.own .reactions {
  justify-content: flex-end;
}

.reaction {
  min-width: 38px;
  min-height: 32px;
  padding: 2px 9px;
  border: 1px solid var(--line);
  border-radius: 16px;
  background: var(--surface);
  font-size: 0.9rem;
}

.reaction .icon {
  display: block;
  width: 18px;
  height: 18px;
}

.day,
.tip {
  margin: 14px auto 4px;
  width: fit-content;
  max-width: 90%;
  color: var(--muted);
  font-size: 0.8rem;
  text-align: center;
}

.day {
  padding: 2px 12px;
  border-radius: 999px;
  background: var(--raised);
}

.aside {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: 8px;
  margin: 0 12px;
  padding-inline-start: 12px;
  border-inline-start: 3px solid var(--accent);
}

.thread .chat-form {
  gap: 4px;
  padding-bottom: calc(12px + env(safe-area-inset-bottom));
}

.thread .chat-form textarea {
  background: var(--surface);
}

.deeds .small,
.choices .small {
  min-height: 34px;
  padding: 3px 11px;
  font-size: 0.84rem;
}

@media (prefers-color-scheme: dark) {
  .bubble .chat-name {
    color: hsl(var(--hue) 52% 70%);
  }
}

@media (max-width: 44rem) {
  .thread-head {
    gap: 2px;
    padding-inline: 4px;
  }

  .thread-head .face {
    margin-inline-end: 6px;
  }

  .said-log {
    padding-inline: 10px;
  }
}
`;var Hi={Firefox:/Firefox|FxiOS/,Edge:/Edg/,Chrome:/Chrome|CriOS/,Safari:/Safari/},Ri={Android:/Android/,iOS:/iPhone|iPad/,Windows:/Windows/,macOS:/Mac/,ChromeOS:/CrOS/,Linux:/Linux/};function Be(n){let e=t=>Object.entries(t).find(([,i])=>i.test(n))?.[0];return[e(Hi),e(Ri)].filter(Boolean).join(", ")}var He="stoa.login",Wt="stoa.device",q=J();function O(){try{let n=JSON.parse(localStorage.getItem(He)??"null");return typeof n?.refreshToken=="string"?n:void 0}catch{return}}async function Ft(n,e,t){t&&await ft(q,E(),n,e);let i=await mt(q,E(),{user:n,password:e,device:Vt(),name:Be(navigator.userAgent)});return ne(i),i}async function $t(){let n=await gt(q,E()).catch(()=>{});if(n===void 0)return;let e=Vt();return{...n,send:(t,i)=>vt(q,E(),{number:t,device:e,language:navigator.language,...i&&{channel:i}}),async enter(t,i,s){let r=await wt(q,E(),{number:t,code:i,device:e,name:Be(navigator.userAgent),...s===void 0?{}:{user:s}});return r!==void 0&&ne(r),r}}}async function zt(n){let e=O();e?.user===n&&(ne(void 0),await yt(q,E(),e).catch(()=>{}))}function Kt(n){let e=()=>{let t=O();return t?.user===n?t:void 0};return bt(q,E(),{get:e,set:ne,inTurn:Ii})}function Ii(n){return"locks"in navigator?navigator.locks.request("stoa.login",n):n()}function ne(n){try{n===void 0?localStorage.removeItem(He):localStorage.setItem(He,JSON.stringify(n))}catch{}}function Vt(){try{let n=localStorage.getItem(Wt)??`web-${Ee(12)}`;return localStorage.setItem(Wt,n),n}catch{return`web-${Ee(12)}`}}function Xt(n,e,t){let i=Tt(),s=o("input",{attrs:{type:"password",name:"password",autocomplete:"current-password",minlength:"8",maxlength:"256",required:""}});i.value=O()?.user??"";let r=nt();F(r,t);let d=o("button",{class:"primary",text:a("logIn"),attrs:{type:"submit",value:"login"}}),l=o("button",{class:"quiet",text:a("signUp"),attrs:{type:"submit",value:"signup"}}),c=o("fieldset",{},o("legend",{class:"hidden",text:a("yourAccount")}),Te(a("userName"),i),Te(a("password"),s,a("passwordHint")),r,o("div",{class:"enter-actions"},d,l)),u=o("form",{class:"enter-form"},o("h1",{text:a("yourMessages")}),c);u.addEventListener("submit",m=>{m.preventDefault();let b=m.submitter===l;g(b)});async function g(m){c.disabled=!0,v(m?l:d,a("oneMoment")),F(r,void 0);try{e(await n(i.value.trim(),s.value,m))}catch(b){F(r,Ae(b))}finally{c.disabled=!1,v(d,a("logIn")),v(l,a("signUp"))}}function w(m){if(m.signUp||(l.remove(),s.nextElementSibling?.remove()),!m.available)return;let b=()=>{L(import("./part-UQRZIAP2.js")).then(({PhoneLogin:T})=>new T(m,f,e,()=>f.replaceChildren(u)).askNumber()).catch(T=>F(r,Ae(T)))};c.append(o("button",{class:"quiet",text:a("byPhone"),attrs:{type:"button"},on:{click:b}}))}let f=o("main",{class:"enter-main"},u);$t().then(m=>m&&w(m));let h=o("a",{class:"quiet",text:a("calls"),attrs:{href:"#"}});return o("div",{class:"enter"},o("header",{class:"join-header"},G(),h),f,it())}var Gt=/^(class|style|title|aria-.*)$/,Re=new WeakMap;function se(n,e){let t=new Set(e);for(let i of[...n.children])t.has(i)||i.remove();e.forEach((i,s)=>{let r=n.children[s];r!==i&&n.insertBefore(i,r??null)})}function Ie(n,e){let t=n&&Re.get(n);if(n===void 0||t===void 0)return Jt(e);let i=Yt(e);if(t.whole===i.whole)return n;let[s,r]=[[...n.children],[...e.children]];if(!(t.self===i.self&&s.length===r.length)||Ui(e)){let l=n===document.activeElement;return n.replaceWith(Jt(e)),l&&e.focus({preventScroll:!0}),e}for(let l of new Set([...t.looks.keys(),...i.looks.keys()]))t.looks.get(l)!==i.looks.get(l)&&P(n,l,i.looks.get(l));return s.forEach((l,c)=>{let u=r[c];u!==void 0&&Ie(l,u)}),Re.set(n,i),n}function Jt(n){for(let e of[n,...n.querySelectorAll("*")])Re.set(e,Yt(e));return n}function Yt(n){let e=[...n.attributes].map(({name:i,value:s})=>[i,s]),t=e.filter(([i])=>!Gt.test(i));return{whole:n.outerHTML,looks:new Map(e.filter(([i])=>Gt.test(i))),self:JSON.stringify([n.tagName,t])}}function Ui(n){return n.childElementCount===0||[...n.childNodes].some(e=>e.nodeType===Node.TEXT_NODE)}var Qt=200,oe=class{constructor(e,t){this.client=e;this.open=t;this.element=o("div",{class:"pane"},this.archive,this.empty,this.list,this.more),this.list.addEventListener("keydown",Di),this.more.hidden=!0}client;open;element;list=o("ul",{class:"talks",attrs:{"aria-label":a("conversations")}});empty=o("p",{class:"empty",text:a("noConversations")});rows=new Map;more=o("button",{class:"quiet small",text:a("showOlder"),attrs:{type:"button"},on:{click:()=>this.showMore()}});archive=o("button",{class:"quiet small archive",attrs:{type:"button"},on:{click:()=>this.toggleArchive()}});showsArchive=!1;rowsMax=Qt;chosen;focus(e=""){let t=(this.rows.get(e)?.element??this.list).querySelector("button");return t?.focus(),t!==null}render(e){this.chosen=e;let t=this.client.list(),i=t.filter(l=>l.isMarked("archived"));i.length===0&&(this.showsArchive=!1),p(this.archive,i.length>0),v(this.archive,this.showsArchive?a("backToChats"):a("archivedCount",{count:i.length}));let s=this.showsArchive?i:t.filter(l=>!l.isMarked("archived")),r=s.slice(0,this.rowsMax);this.more.hidden=s.length<=this.rowsMax,this.empty.hidden=t.length>0||!this.client.ready,se(this.list,r.map(l=>this.row(l,l.id===e)));let d=new Set(r.map(({id:l})=>l));for(let l of this.rows.keys())d.has(l)||this.rows.delete(l)}toggleArchive(){this.showsArchive=!this.showsArchive,this.render(this.chosen)}showMore(){this.rowsMax+=Qt,this.render(this.chosen)}row(e,t){let{client:i}=this,{id:s,peer:r,group:d,unread:l,at:c,last:u}=e,g=Ai=>i.name(Ai),w=U(e,void 0,g),f=r===void 0?void 0:i.roster.status(r),h=Q(i.writing(s),d!==void 0,g),m=e.outgoing.at(-1)?.content.text?.text,b=t?"":e.draft,M=b!==""?{who:a("draft"),words:b}:m!==void 0?{who:a("you"),words:m}:St(u,i.user,d!==void 0,g),T=h!==""?{who:"",words:h}:M,B=Z(c,Date.now()),Ve=i.muted(s),Xe={pinned:e.pinned,muted:Ve,mentioned:e.mentioned,marked:l===0&&e.isMarked("unread"),replies:e.threadUnread},Ge=ee(i,r),Je=JSON.stringify([w,f,T,B,l,t,h,Xe,Ge]),ye=this.rows.get(s);if(ye?.signature===Je)return ye.element;let xe=N();xe.set(l),Ve&&xe.element.classList.add("muted");let Si=o("button",{class:"talk",attrs:{type:"button","aria-current":t?"true":void 0,"data-conversation":s},on:{click:()=>this.open(s)}},R(w,f,r??w,Ge),o("span",{class:"talk-name",text:w,attrs:{dir:"auto"}}),o("time",{text:B}),o("span",{class:h===""?"talk-line":"talk-line writing"},...H(T)),Ni(Xe,xe.element)),Ye=Ie(ye?.element,o("li",{},Si));return this.rows.set(s,{signature:Je,element:Ye}),Ye}};function Ni({pinned:n,muted:e,mentioned:t,marked:i,replies:s},r){let d=(g,w)=>o("span",{class:"sign",attrs:{role:"img","aria-label":w,title:w}},k(g)),l=t?o("span",{class:"unread",text:"@",attrs:{role:"img","aria-label":a("mentioned")}}):void 0,c=i?o("span",{class:"unread marked",attrs:{role:"img","aria-label":a("markedUnread")}}):void 0,u=s>0?o("span",{class:"unread",text:`\u21B3${s}`,attrs:{role:"img","aria-label":a("unreadReplies",{count:s})}}):void 0;return o("span",{class:"marks"},n?d("pin",a("pinned")):void 0,e?d("bellOff",a("muted")):void 0,l,c,u,r)}function Di(n){let e=n.target.closest("li"),t={ArrowDown:e?.nextElementSibling,ArrowUp:e?.previousElementSibling}[n.key];t&&(n.preventDefault(),t.querySelector("button")?.focus())}var re=class{constructor(e){this.rest=e}rest;async vapidKey(){let{kinds:e,vapidPublicKey:t}=await this.rest.ask("GET","/push");return e?.includes("PUSH_KIND_WEB_PUSH")===!0?t:void 0}async register(e){let{endpoint:t,keys:i}=e.toJSON();await this.rest.ask("PUT",await this.targetPath(),{kind:"PUSH_KIND_WEB_PUSH",endpoint:t,keys:i,page:location.origin+location.pathname})}async unregister(){await this.rest.ask("DELETE",await this.targetPath())}settings(){return this.rest.ask("GET","/push/settings")}change(e){return this.rest.ask("PATCH","/push/settings",e)}async targetPath(){return`/push/targets/${encodeURIComponent(await this.rest.device())}`}};function Ue(){return"serviceWorker"in navigator&&"Notification"in window}async function Zt(){return await navigator.serviceWorker.register(te),navigator.serviceWorker.ready}async function ei({pushManager:n},e){let t=await e.vapidKey();if(t===void 0)return!1;let i=Uint8Array.from(atob(t.replaceAll("-","+").replaceAll("_","/")),d=>d.charCodeAt(0)),s=await n.getSubscription(),r=new Uint8Array(s?.options.applicationServerKey??[]);return s!==null&&r.join()!==i.join()&&await s.unsubscribe(),await e.register(await n.subscribe({userVisibleOnly:!0,applicationServerKey:i})),!0}async function Ne(n){Ut(0),await It(n,()=>!0),await(await n.pushManager.getSubscription())?.unsubscribe()}var ae=class{constructor(e,t,i,s){this.client=e;this.api=t;this.changed=i;if(this.deafen=e.on("state",()=>{e.state.kind==="online"&&this.state==="open"&&this.start()}),!Ue())return;let{signal:r}=this.ended,d=({data:l,ports:c})=>l.kind==="ask"?c[0]?.postMessage(!0):s(l.conversation);navigator.serviceWorker.addEventListener("message",d,{signal:r}),window.addEventListener("storage",({key:l})=>{l?.endsWith(this.key)&&this.follow()},{signal:r}),document.addEventListener("visibilitychange",()=>{document.hidden&&this.running&&this.load().catch(()=>{})},{signal:r}),this.state==="starting"&&this.start()}client;api;changed;settings;running;reach="starting";ended=new AbortController;deafen;get state(){if(!Ue())return"unsupported";if(Notification.permission==="denied")return"blocked";let e=Ze(this.key);return e===void 0?"unasked":e==="on"&&Notification.permission==="granted"?this.reach:"off"}async turnOn(){await Notification.requestPermission()==="granted"&&Me(this.key,"on"),await this.follow()}async turnOff(){let e=this.running!==void 0;Me(this.key,"off"),e&&this.api.unregister().catch(()=>{}),await this.follow()}async load(){this.settings=await this.api.settings(),this.changed()}async save(e){this.settings=await this.api.change(e),this.changed()}async stop(){let{running:e}=this;this.running=void 0,this.reach="starting",e?.announcer.close(),e!==void 0&&await Ne(e.registration).catch(()=>{})}close(){this.ended.abort(),this.deafen(),this.running?.announcer.close()}get key(){return`notifications.${this.client.user}`}get isWanted(){return!this.ended.signal.aborted&&["starting","open","on"].includes(this.state)}async follow(){this.changed(),await(this.isWanted?this.start():this.stop())}async start(){this.reach="starting";try{let[e,{Announcer:t}]=await Promise.all([Zt(),import("./part-PQHMXUH4.js")]);if(!this.isWanted)return;this.running??={registration:e,announcer:new t(this.client,e,()=>this.settings)},await this.load(),this.reach=await ei(e,this.api)?"on":"open",this.state==="off"&&await Ne(e)}catch{this.reach="open"}this.changed()}};function ti(){if(!("serviceWorker"in navigator))return;let{serviceWorker:n}=navigator,e=()=>{n.ready.then(({active:t})=>t?.postMessage(Rt))};n.oncontrollerchange=e,n.register(te).then(e,()=>{})}function ii(n,e){return e?.startsWith("c:")&&!e.split(":").includes(n,1)?void 0:e}var De=30,qi=200,_i=30,de=class{constructor(e,t,i){this.client=e;this.open=t;this.changed=i;this.more=x(a("more"),"quiet",()=>{this.page()});let s=o("form",{class:"search-form",attrs:{role:"search"}},this.field);s.addEventListener("submit",r=>{r.preventDefault(),this.begin()}),this.field.addEventListener("input",()=>{this.field.value.trim()===""&&this.begin()}),this.element=o("div",{class:"search-pane"},s,this.note,this.rows,this.more),this.tell(""),p(this.more,!1)}client;open;changed;element;field=o("input",{attrs:{type:"search","aria-label":a("searchMessages"),placeholder:a("searchMessages"),dir:"auto",maxlength:"680",autocomplete:"off",enterkeyhint:"search"}});rows=o("ul",{class:"talks",attrs:{"aria-label":a("found")}});note=o("p",{class:"empty",attrs:{role:"status"}});more;words="";next="";get active(){return this.words!==""}async begin(){this.words=this.field.value.trim(),this.next="",this.rows.replaceChildren(...this.namedRows()),this.tell(""),p(this.more,!1),this.changed(),this.active&&await(this.client.state.kind==="online"?this.page():this.showStored())}namedRows(){let{client:e}=this,t=xt(this.words),i=d=>e.name(d),s=new Map(e.list().map(d=>[d.id,{name:U(d,void 0,i),peer:d.peer}]));for(let d of e.roster.friends.keys())s.set(ut(e.user,d),{name:i(d),peer:d});return[...s].filter(([,{name:d,peer:l=""}])=>kt(`${d} ${l}`,t)).slice(0,De).map(([d])=>this.row(d))}async showStored(){let{words:e}=this,t=await this.client.search(e);e===this.words&&(this.rows.replaceChildren(...this.namedRows(),...t.slice(0,qi).map(({conversation:i,message:s})=>this.row(i,s))),this.tell(a("storedOnly")))}async page(){let{words:e}=this;this.tell(a("searching")),p(this.more,!1);let t=this.rows.childElementCount;try{for(let i=0;i<_i&&this.rows.childElementCount-t<De;i+=1){let s=await this.client.ask({search:{words:e,after:this.next,limit:De}});if(e!==this.words)return;if(this.rows.append(...(s.messages??[]).map(({conversation:r,message:d})=>this.row(r,Y(d)))),this.next=s.next??"",this.next==="")break}p(this.more,this.next!==""),this.tell(this.rows.childElementCount>0?"":this.next!==""?a("nothingYet"):a("nothingFound",{words:e}))}catch(i){if(e!==this.words)return;p(this.more,this.next!==""),this.tell(C(i))}}row(e,t){let{client:i}=this,s=i.conversation(e),r=g=>i.name(g),{group:d,peer:l}=s,c=U(s,d===void 0?void 0:i.group(d)?.name,r),u=o("button",{class:"talk",attrs:{type:"button"},on:{click:()=>this.open(e,t?.seq)}},R(c,void 0,l??c),o("span",{class:"talk-name",text:c,attrs:{dir:"auto"}}),t&&o("time",{text:Z(t.at,Date.now())}),t&&o("span",{class:"talk-line"},...H({who:t.sender===i.user?a("you"):r(t.sender),words:At(S(t),this.words)})));return o("li",{},u)}tell(e){v(this.note,e),p(this.note,e!=="")}};var ji=["read","draft","mark"],le=class{constructor(e,t){this.client=e;this.id=t;this.button=x("","quiet",()=>{e.changes.discard(this.shown?.id??"")}),this.element=o("div",{class:"changes-bar"},this.text,this.button)}client;id;element;text=o("span",{attrs:{role:"status"}});button;shown;render(){let e=this.client.changes.list(this.id).filter(({kind:i})=>!ji.includes(i)),t=e.find(({failure:i})=>i!==void 0);this.shown=t??(this.client.state.kind==="online"?void 0:e.at(-1)),p(this.element,this.shown!==void 0),this.shown!==void 0&&(v(this.text,t===void 0?a("changesWait"):`${a("changeRefused")} ${j(t.failureCode,t.failure??"")}`),v(this.button,a(t===void 0?"takeBackChange":"discard")))}};var Wi=["\u{1F44D}","\u2764\uFE0F","\u{1F602}","\u{1F389}"],ni=8;function si(n,e){let{read:t,delivered:i}=n.receipts(e),s=n.group===void 0?1:Math.max(1,n.members-1);return t>=s?"read":i>=s?"delivered":"sent"}function oi(n,e,t,i){let s=t.sender===n.user?si(e,t):"",r=t.replyTo===void 0?void 0:hi(n,e,t.replyTo),d=[t.sender,...t.content?.tip?.users??[]].map(u=>n.name(u)),l=i.unfolded?e.receipts(t).read:0,c=t.isChanging&&[t.content,t.reactions,t.pinned];return JSON.stringify([t.seq,t.revision,c,t.gone,s,r,d,i,l,e.threads.get(t.seq)?.unread])}function ri(n,e,t,i,s,r){if(t.content?.tip!==void 0)return o("li",{class:"tip",text:Lt(t.content.tip,n.user,b=>n.name(b))});let d=t.sender===n.user,l=o("div",{class:"bubble"});!d&&e.group!==void 0&&!i.joined&&l.append(o("span",{class:"chat-name",text:n.name(t.sender),attrs:{dir:"auto"}})),t.replyTo!==void 0&&l.append(Fi(n,e,t.replyTo,r));let c=Se(t.content);l.append(c===void 0?s??li(t,n.name(n.user)):zi(t,c,r)),l.append(ci(t.at,t.edited&&c===void 0,d?si(e,t):void 0));let u=o("div",{class:"said-row"},l);if(t.gone===void 0){let b=y("more",a("messageActions"),()=>r.unfold(t));b.classList.add("said-more"),b.setAttribute("aria-expanded",String(i.unfolded)),u.append(b),l.addEventListener("click",M=>{!M.composedPath().some(B=>B instanceof Element&&B.matches("a, button, input"))&&String(getSelection())===""&&r.unfold(t)})}let g=Object.entries(t.reactions).map(([b,M])=>o("button",{class:"reaction",text:M>1?`${b} ${M}`:b,attrs:{type:"button"},on:{click:()=>r.react(t,b)}})),{mentions:w,mentionAll:f}=t.options,h=!d&&(f===!0||w?.includes(n.user)===!0),m=o("li",{class:di(d,i,t.gone!==void 0,h),attrs:{"data-seq":String(t.seq)}},u);return g.length>0&&m.append(o("div",{class:"reactions"},...g)),t.replies>0&&m.append($i(e,t,r)),i.unfolded&&m.append(...Vi(n,e,t),Ki(t,d,r)),m.style.setProperty("--hue",String(dt(t.sender))),m}function ai(n,{joined:e,isOffline:t},i,s,r){let d={content:n.content,gone:void 0},l=o("div",{class:"bubble"},s??li(d,i),ci(n.at,!1,n.failure===void 0?"sending":"failed")),c=o("li",{class:di(!0,{joined:e,unfolded:!1},!1)},o("div",{class:"said-row"},l));if(n.failure!==void 0){let u=x(a("sendAgain"),"quiet",()=>r.resend(n)),g=x(a("discard"),"quiet",()=>r.discard(n));c.append(o("div",{class:"choices"},o("span",{class:"chat-failure",text:j(n.failureCode,n.failure)}),u,g))}else t&&c.append(o("div",{class:"choices"},x(a("takeBack"),"quiet",()=>r.discard(n))));return c}function Fi(n,e,t,i){return o("button",{class:"quote",attrs:{type:"button"},on:{click:()=>i.reveal(t)}},...H(hi(n,e,t)))}function $i(n,e,t){let i=x(a("replyCount",{count:e.replies}),"quiet",()=>t.openThread(e)),s=n.threads.get(e.seq)?.unread??0;return s>0&&i.append(" ",o("span",{class:"unread",text:String(s),attrs:{role:"img","aria-label":a("unreadReplies",{count:s})}})),o("div",{class:"reactions replies"},i)}function di(n,e,t,i=!1){return["said",n?"own":"",e.joined?"joined":"",t?"gone":"",i?"meant":""].filter(Boolean).join(" ")}function li(n,e){let t=ht(S(n)).map(({text:i,href:s})=>s===void 0?document.createTextNode(i):o("a",{text:i,attrs:{href:Qe(s,E(),e),target:"_blank",rel:"noopener noreferrer nofollow"}}));return o("span",{class:"words",attrs:{dir:"auto"}},...t)}function ci(n,e,t){let i=o("time",{text:Ot(n),attrs:{datetime:new Date(n).toISOString(),title:new Date(n).toLocaleString(et(),{dateStyle:"full",timeStyle:"short"})}}),s=t===void 0?void 0:o("span",{class:"ticks",attrs:{role:"img","aria-label":a(t),title:a(t),"data-tick":t}});return s!==void 0&&t!=="sending"&&t!=="failed"&&s.append(k("check")),s!==void 0&&(t==="read"||t==="delivered")&&s.append(k("check")),o("span",{class:"bubble-foot"},e?o("span",{text:a("edited")}):void 0,i,s)}function zi(n,e,t){let i=e.outcome===void 0?x(a("join"),"primary",t.joinCall):void 0;return o("span",{class:"call-card",attrs:{"data-outcome":e.outcome}},k(e.video?"camera":"phone"),o("span",{text:S(n)}),i)}function Ki(n,e,t){let i=Wi.map(c=>o("button",{class:"reaction",text:c,attrs:{type:"button","aria-label":a("reactWith",{reaction:c})},on:{click:()=>t.react(n,c)}})),s=y("emoji",a("moreReactions"),()=>t.pickReaction(n));s.className="reaction";let d=[["reply",!0,t.reply],["replyInThread",n.thread===void 0,t.openThread],["forward",Se(n.content)===void 0,t.forward],[n.pinned?"unpin":"pin",!0,t.pin],["edit",e&&n.content?.text!==void 0,t.edit],["deleteForMe",!0,t.hide],["deleteForEveryone",e,t.recall],["report",!e,t.report]].filter(([,c])=>c).map(([c,,u])=>x(a(c),"quiet",()=>u(n)));return o("div",{class:"choices",on:{keydown:({key:c})=>c==="Escape"&&t.unfold(n)}},...i,s,...d)}function Vi(n,e,t){if(t.sender!==n.user||e.group===void 0)return[];let i=e.readers(t).map(r=>n.name(r)),s=Ct(i.slice(0,ni),i.length-ni);return[o("span",{class:"talk-line readers",text:i.length===0?a("readByNobody"):a("readBy",{names:s})})]}function hi(n,e,t){let i=e.log?.messages.find(s=>s.seq===t);return i===void 0?{who:"",words:a("earlierMessage")}:{who:n.name(i.sender),words:S(i).slice(0,100)}}var Xi=/(^|[^\p{sc=Latin}\d\-_.@+=|~/])@([A-Za-z0-9\-_.@+=|~]{1,64})/gu,Gi=/(?:^|[^\p{sc=Latin}\d\-_.@+=|~/])@([^\s@]*)$/u;function pi(n,e){return Gi.exec(n.slice(0,e))?.[1]}function ui(n,e){let t=new Set(e),i=new Set,s=!1;for(let[,,r=""]of n.matchAll(Xi)){let d=t.has(r)?r:r.replace(/[.]+$/,"");t.has(d)?i.add(d):d==="all"&&e.length>0&&(s=!0)}return{...i.size>0?{mentions:[...i].slice(0,50)}:{},...s?{mentionAll:!0}:{}}}var Ji=/^image\/(jpeg|png|gif|webp|avif)$/,ce=class{constructor(e){this.removed=e}removed;element=o("ul",{class:"tray",attrs:{"aria-label":a("filesToSend"),hidden:""}});chosen=new Map;get count(){return this.chosen.size}add(e){let t=y("close",a("removeFile",{name:e.name}),()=>{this.chosen.delete(s),s.remove(),p(this.element,this.count>0),this.removed()}),i=o("span",{},o("span",{class:"card-name",text:e.name,attrs:{dir:"auto"}}),o("span",{class:"talk-line",text:K(e.size)})),s=o("li",{class:"card"},Ji.test(e.type)?Yi(e):k("file"),i,t);this.chosen.set(s,e),this.element.append(s),p(this.element,!0),s.scrollIntoView({block:"nearest",inline:"end"})}take(){let e=[...this.chosen.values()];return this.chosen.clear(),this.element.replaceChildren(),p(this.element,!1),e}};function Yi(n){let e=o("img",{attrs:{src:URL.createObjectURL(n),alt:""}});for(let t of["load","error"])e.addEventListener(t,()=>URL.revokeObjectURL(e.src));return e.addEventListener("error",()=>e.replaceWith(k("image"))),e}function fi(n,e){let{voice:t}=n;return t===void 0?n:e===void 0?{file:{file:t.file}}:{voice:{...t,durationMs:t.durationMs||e}}}var Qi="stoa.uploads",qe="uploads";async function _e(n){await pe(e=>e.put(n))}async function he(n){await pe(e=>e.delete(n))}async function mi(){await pe(n=>n.clear())}async function gi(){return(await pe(e=>e.getAll())??[]).sort((e,t)=>e.at-t.at)}var Zi;async function pe(n){try{let e=(await(Zi??=en())).transaction(qe,"readwrite"),t=n(e.objectStore(qe));return await new Promise(i=>{e.oncomplete=()=>i(t.result),e.onabort=()=>i(void 0)})}catch{return}}function en(){return new Promise((n,e)=>{let t=indexedDB.open(Qi,1);t.onupgradeneeded=()=>t.result.createObjectStore(qe,{keyPath:"cmid"}),t.onsuccess=()=>n(t.result),t.onerror=()=>e(t.error)})}var je=50,tn=24*36e5,vi=new WeakMap,I=class n{constructor(e){this.client=e;e.on("state",()=>this.onState()),this.onState()}client;static of(e){let t=vi.get(e)??new n(e);return vi.set(e,t),t}all=[];listeners=new Set;latestAt=0;isOnline=!1;on(e){return this.listeners.add(e),()=>this.listeners.delete(e)}in(e){return this.all.filter(({kept:t})=>t.conversation===e)}get room(){return je-this.all.length}add(e,t,i){this.latestAt=Math.max(Date.now(),this.latestAt+1);let s={...t,cmid:pt(this.latestAt),user:this.client.user,conversation:e,options:i,at:this.latestAt},r=wi(s.cmid);_e(s),this.enqueue(s,()=>{r.then(d=>d?.())})}retry(e){e.state.kind==="failed"&&(e.state={kind:"waiting"}),this.advance()}cancel(e){let{id:t,cmid:i}=e.kept;t!==void 0&&this.client.files.cancel(t).catch(()=>{}),he(i).then(e.release),this.remove(e)}async adopt(){for(let e of await gi())if(e.user!==this.client.user||e.at<Date.now()-tn)he(e.cmid);else if(!this.all.some(t=>t.kept.cmid===e.cmid)){let t=await wi(e.cmid);t!==void 0&&this.enqueue(e,t)}}enqueue(e,t){this.all.push({kept:e,state:{kind:"waiting"},sentBytes:0,release:t}),this.advance()}remove(e){"stop"in e.state&&e.state.stop.abort(),this.all=this.all.filter(t=>t!==e),this.advance()}advance(){for(let e of this.client.state.kind==="ended"?[]:this.all){let t=this.in(e.kept.conversation).find(({state:i})=>i.kind!=="failed");e===t&&e.state.kind==="waiting"&&this.run(e)}for(let e of this.listeners)e()}async run(e){let{kept:t}=e,i=new AbortController,s=(r,d=e.sentBytes)=>{Object.assign(e,{state:{kind:r,stop:i},sentBytes:d});for(let l of this.listeners)l()};s("sending");try{await nn(t.blob);let{content:r={}}=await this.client.files.upload(t.blob,{name:t.name,resume:t.id,signal:i.signal,created:d=>{_e(Object.assign(t,{id:d}))},progress:d=>s("sending",d),interrupted:()=>s("interrupted")});this.send(e,r),this.remove(e)}catch(r){if(i.signal.aborted)return;e.state={kind:"failed",reason:sn(r)},this.advance()}}async send({kept:e,release:t},i){await this.client.send(e.conversation,fi(i,e.voiceMs),e.options,e.cmid),this.client.state.kind!=="ended"&&await he(e.cmid),t()}onState(){let e=this.isOnline;if(this.isOnline=this.client.state.kind==="online",this.isOnline&&!e&&this.adopt(),this.client.state.kind==="ended"){O()===void 0&&mi();for(let t of this.all)t.release(),this.remove(t)}}};function wi(n){return"locks"in navigator?new Promise(e=>{navigator.locks.request(`stoa.upload ${n}`,{ifAvailable:!0},t=>t===null?e(void 0):new Promise(i=>e(i)))}):Promise.resolve(()=>{})}async function nn(n){await n.slice(0,1).arrayBuffer()}function sn(n){return n instanceof DOMException?a("unreadableFile"):C(n)}var bi=4e3,on=6,We=new WeakMap,ue=class{constructor(e,t,i){this.client=e;this.conversation=t;this.actions=i;this.input=o("textarea",{attrs:{rows:"1",placeholder:a("message"),"aria-label":a("message"),dir:"auto","aria-autocomplete":"list","aria-controls":"mention-matches",enterkeyhint:z()?"enter":"send"},on:{input:()=>this.onInput(),keydown:s=>this.onKey(s),blur:()=>this.offer([])}}),this.aside.append(this.asideText,y("close",tt("cancel"),()=>this.plain())),this.form=this.textForm(),this.element=o("div",{class:"compose"},this.aside,this.matches,this.attach,this.tray.element,this.form);for(let s of[this.aside,this.matches,this.attach])p(s,!1);this.input.value=t.draft}client;conversation;actions;element;members=[];input;aside=o("div",{class:"aside"});asideText=o("span",{class:"talk-line"});matches=o("ul",{class:"matches",attrs:{role:"listbox",id:"mention-matches","aria-label":a("people")}});attach=o("div");tray=new ce(()=>this.focus());recorder;form;root;replying;editing;begun="";wasTooLong=!1;chosen=0;found=[];focus(){this.input.focus()}close(){this.recorder?.discard()}addFiles(e){let t=Math.max(0,I.of(this.client).room-this.tray.count);for(let i of e.slice(0,t))this.tray.add(i);this.actions.fail(e.length>t?a("tooManyFiles",{count:je}):""),p(this.attach,!1),z()||this.focus()}moveTo(e){e!==this.root&&(this.plain(),this.root=e,this.input.value=e===void 0?this.conversation.draft:We.get(this.conversation)?.get(e)??"",this.grow())}answer(e){this.plain(),this.replying=e,this.note(a("replyingTo",{name:this.client.name(e.sender),text:S(e).slice(0,80)}))}change(e){this.plain(),this.begun=this.input.value,this.editing=e,this.input.value=S(e),this.note(a("editing"))}textForm(){let e=o("button",{class:"primary square",attrs:{type:"submit","aria-label":a("send"),title:a("send")}});X(e,"send");let t=y("attach",a("attach"),()=>this.carry(this.toggleAttach())),i=y("mic",a("recordVoice"),()=>this.carry(this.record())),s=y("emoji",a("emoji"),()=>this.pickEmoji()),r=o("form",{class:"chat-form"},t,this.input,s,i,e);return r.addEventListener("submit",d=>{d.preventDefault(),this.submit()}),r}pickEmoji(){let e=t=>{this.input.setRangeText(t,this.input.selectionStart,this.input.selectionEnd,"end"),this.focus(),this.onInput()};this.carry(L(import("./part-7XRN2GUR.js")).then(({pickEmoji:t})=>t(e)))}async toggleAttach(){p(this.attach,this.attach.hidden);let{attachForm:e}=await import("./part-MNWPUHNX.js");if(this.attach.hasChildNodes())return;let t=i=>{p(this.attach,!1),this.actions.send(i,this.answering()),this.plain()};this.attach.append(e({choose:i=>this.addFiles(i),send:t,fail:this.actions.fail}))}carry(e){e.catch(t=>this.actions.fail(C(t)))}checkLength(){let{length:e}=this.input.value.trim(),t=e>bi;return t?this.actions.fail(a("tooLong",{length:e,max:bi})):this.wasTooLong&&this.actions.fail(""),this.wasTooLong=t,!t}submit(){if(!this.checkLength())return;let e=this.input.value.trim(),{editing:t}=this,i=t===void 0?this.tray.take():[];if(e===""&&i.length===0)return;for(let r of i)this.actions.upload({blob:r,name:r.name},this.answering());let s={...this.answering(),...ui(e,this.members)};this.input.value="",this.plain(),this.grow(),this.saveDraft(this.input.value),this.actions.fail(""),t!==void 0?this.actions.edit(t,{text:{text:e}}):e!==""&&this.actions.send({text:{text:e}},s)}saveDraft(e){let{conversation:t,root:i}=this;i===void 0?this.client.settings.draft(t.id,e):We.set(t,(We.get(t)??new Map).set(i,e))}async record(){this.actions.fail("");let{Recorder:e}=await L(import("./part-Q6WOG5VW.js"));this.element.isConnected&&(this.recorder??=new e(t=>this.recorded(t)),this.form.after(this.recorder.element),await this.recorder.start()&&p(this.form,!1))}recorded(e){if(p(this.form,!0),z()||this.focus(),e!==void 0){if(e.blob.size===0)return this.actions.fail(a("nothingRecorded"));this.actions.upload(e,this.answering()),this.plain()}}answering(){return this.replying===void 0?{}:{replyTo:String(this.replying.seq)}}note(e){v(this.asideText,e),p(this.aside,!0),this.grow(),this.input.focus()}plain(){this.editing!==void 0&&(this.input.value=this.begun),this.editing=void 0,this.begun="",this.replying=void 0,p(this.aside,!1),this.offer([]),this.grow()}grow(){this.checkLength(),this.input.style.height="auto",this.input.style.height=`${Math.min(this.input.scrollHeight+2,140)}px`}onInput(){this.grow();let{value:e}=this.input;this.client.typing(this.conversation.id,e!==""),this.editing===void 0&&this.saveDraft(e.trim()===""?"":e);let t=pi(e,this.input.selectionStart)?.toLowerCase();if(t===void 0||this.members.length===0)return this.offer([]);let i=s=>s.toLowerCase().startsWith(t)||this.client.name(s).toLowerCase().startsWith(t);this.offer([...this.members.filter(s=>s!==this.client.user&&i(s)),..."all".startsWith(t)?["all"]:[]].slice(0,on))}offer(e){this.found=e,this.chosen=0;let t=i=>{let s=i==="all"?a("everybody"):this.client.name(i),r=o("li",{attrs:{role:"option",id:`mention-${i}`}},R(s,void 0,i),o("span",{text:s,attrs:{dir:"auto"}}),o("span",{class:"talk-line",text:`@${i}`}));return r.addEventListener("mousedown",d=>{d.preventDefault(),this.mention(i)}),r};this.matches.replaceChildren(...e.map(t)),p(this.matches,e.length>0),this.choose(0)}choose(e){this.found.length>0&&(this.chosen=(this.chosen+e+this.found.length)%this.found.length),[...this.matches.children].forEach((i,s)=>i.setAttribute("aria-selected",String(s===this.chosen)));let t=this.found[this.chosen];t===void 0?this.input.removeAttribute("aria-activedescendant"):this.input.setAttribute("aria-activedescendant",`mention-${t}`)}mention(e){let{value:t,selectionStart:i}=this.input,s=t.slice(0,i).replace(/@[^\s@]*$/,`@${e} `);this.input.value=s+t.slice(i),this.input.setSelectionRange(s.length,s.length),this.offer([]),this.onInput()}onKey(e){if(lt(e))return;let t=this.found[this.chosen];if(t!==void 0&&this.onMatchKey(e,t))return e.preventDefault();e.key==="Escape"&&this.plain(),e.key==="ArrowUp"&&this.input.value===""&&this.changeLast(e),ct(e,z())&&(e.preventDefault(),this.submit())}onMatchKey(e,t){if(e.key==="ArrowDown")this.choose(1);else if(e.key==="ArrowUp")this.choose(-1);else if(e.key==="Enter"||e.key==="Tab")this.mention(t);else if(e.key==="Escape")this.offer([]);else return!1;return!0}changeLast(e){let t=[...this.conversation.log?.messages??[]].reverse().find(({sender:i,content:s})=>i===this.client.user&&s?.text!==void 0);t!==void 0&&(e.preventDefault(),this.change(t))}};function yi(n,e){let t=({dataTransfer:s})=>s?.types.includes("Files")===!0,i=s=>P(n,"data-dropping",s?"":void 0);n.addEventListener("dragover",s=>{t(s)&&(s.preventDefault(),i(!0))}),n.addEventListener("dragleave",({relatedTarget:s})=>{s instanceof Node&&n.contains(s)||i(!1)}),n.addEventListener("drop",s=>{i(!1),t(s)&&(s.preventDefault(),e([...s.dataTransfer?.files??[]]))}),n.addEventListener("paste",s=>{let{files:r=[],types:d=[]}=s.clipboardData??{};r.length===0||d.includes("text/plain")&&d.includes("text/html")||(s.preventDefault(),e([...r]))})}var fe=class{constructor(e,t){this.upload=e;let{blob:i,voiceMs:s}=e.kept,r=s===void 0?e.kept.name:a("voiceMessage");Object.assign(this.bar,{max:Math.max(1,i.size),ariaLabel:a("sendingFile",{name:r})});let d=o("span",{},o("span",{class:"card-name",text:r,attrs:{dir:"auto"}}),this.bar,this.line),l=y("close",a("cancelFile",{name:r}),()=>t.cancel(e)),c=o("div",{class:"card"},k(s!==void 0?"mic":i.type.startsWith("image/")?"image":"file"),d,l);this.choices=o("div",{class:"choices"},this.failure,x(a("tryAgain"),"quiet",()=>t.retry(e))),this.element=o("li",{class:"said own upload"},o("div",{class:"bubble"},c),this.choices)}upload;element;bar=o("progress");line=o("span",{class:"talk-line"});failure=o("span",{class:"chat-failure",attrs:{role:"alert"}});choices;render(){let{state:e,sentBytes:t,kept:i}=this.upload,s=t>=i.blob.size?a("preparing"):a("partOf",{part:K(t),whole:K(i.blob.size)});return this.bar.value=t,p(this.bar,e.kind!=="failed"),v(this.line,{waiting:a("waiting"),sending:s,interrupted:a("interrupted"),failed:a("failed")}[e.kind]),v(this.failure,e.kind==="failed"?e.reason:""),p(this.choices,e.kind==="failed"),this.element}};var rn="0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz#$%*+,-.:;=?@[]^_{|}~";function xi(n,e){let t=[...n].map(w=>rn.indexOf(w)),i=(w,f)=>t.slice(w,w+f).reduce((h,m)=>h*83+m,0),[s,r]=[i(0,1)%9+1,Math.floor(i(0,1)/9)+1];if(t.includes(-1)||t.length!==4+2*s*r)return;let d=[16,8,0].map(w=>an(i(2,4)>>w&255)),l=(i(1,1)+1)/166,c=w=>[361,19,1].map(f=>(Math.floor(i(4+2*w,2)/f)%19-9)/9).map(f=>f*Math.abs(f)*l),u=Array.from({length:s*r},(w,f)=>f===0?d:c(f)),g=(w,f)=>Math.cos(Math.PI*w*f/e);return Uint8ClampedArray.from({length:e*e*4},(w,f)=>{let[h,m,b]=[f%4,(f>>2)%e,Math.floor((f>>2)/e)];return h===3?255:dn(u.reduce((M,T,B)=>M+(T[h]??0)*g(m,B%s)*g(b,Math.floor(B/s)),0))})}function an(n){let e=n/255;return e<=.04045?e/12.92:((e+.055)/1.055)**2.4}function dn(n){return 255*(n<=.0031308?n*12.92:1.055*n**(1/2.4)-.055)}function ki(n=0,e=0){if(n<=0||e<=0)return{width:320,height:320*9/16};let t=Math.min(1,320/Math.max(n,e)),i=s=>Math.max(44,Math.round(s*t));return{width:i(n),height:i(e)}}var ln=5e7,V=12;function Ei(n){let{kind:e,name:t,media:i}=n,s=cn(n);if(s===void 0&&(e!=="video"||n.link("original")===void 0))return A(n);let r=o("button",{class:"picture",attrs:{type:"button","data-kind":e,"aria-label":a(e==="video"?"playFile":"viewFile",{name:t})}}),{width:d,height:l}=ki(i.width,i.height);Object.assign(r.style,{width:`${d}px`,aspectRatio:`${d} / ${l}`}),r.addEventListener("click",()=>{import("./part-VS4CZYMS.js").then(({openViewer:u})=>u(n),()=>r.replaceWith(A(n)))}),s!==void 0&&r.append(...hn(n,s,()=>e==="image"&&r.replaceWith(A(n)))),e==="video"&&r.append(o("span",{class:"picture-play"},k("play")));let c=i.animated===!0?"GIF":i.durationMs?W(i.durationMs):void 0;return c!==void 0&&r.append(o("span",{class:"picture-mark",text:c})),o("div",{},r)}function cn(n){let{width:e=0,height:t=0}=n.media,i=devicePixelRatio>1.25?["large","small"]:["small","large"],s=n.kind==="image"&&e*t<=ln?["original"]:[];return[...i,...s].find(r=>n.link(r)!==void 0)}function hn(n,e,t){let i=pn(n.media.blurhash??""),s=o("img",{attrs:{alt:"",loading:"lazy",decoding:"async",draggable:"false"},on:{load:()=>i?.remove()}});return ie(s,n,e,t),i===void 0?[s]:[i,s]}function pn(n){let e=xi(n,V);if(e===void 0)return;let t=o("canvas",{attrs:{width:String(V),height:String(V)}}),i=new ImageData(V,V);return i.data.set(e),t.getContext("2d")?.putImageData(i,0,0),t}var Fe;function $e(n){let e=o("audio",{attrs:{preload:"none"}}),t=y("play","",()=>e.paused?e.play().catch(()=>{}):e.pause()),i=o("input",{attrs:{type:"range",min:"0",step:"0.1",value:"0","aria-label":a("position")}}),s=o("span",{class:"voice-time"}),r=()=>{let l=(n.media.durationMs??0)/1e3||(Number.isFinite(e.duration)?e.duration:0),c=e.ended?0:e.currentTime;X(t,e.paused?"play":"pause"),t.title=t.ariaLabel=n.kind==="voice"?a(e.paused?"playVoice":"pauseVoice"):a(e.paused?"playFile":"pauseFile",{name:n.name}),Object.assign(i,{max:String(l),value:String(c),ariaValueText:a("partOf",{part:W(c*1e3),whole:W(l*1e3)})}),v(s,l===0&&c===0?"":W((e.paused&&c===0?l:c)*1e3))};for(let l of["play","pause","ended","timeupdate","durationchange"])e.addEventListener(l,r);e.addEventListener("play",()=>{Fe!==e&&Fe?.pause(),Fe=e}),i.addEventListener("input",()=>{e.currentTime=i.valueAsNumber,r()});let d=o("div",{class:"voice"},t,i,s,e);return ie(e,n,"original",()=>n.kind==="voice"?d.replaceWith(A(n)):d.remove()),r(),o("div",{},d)}function Mi(n,e){if(n===void 0)return;if(n.location!==void 0)return un(n.location);let t=Ht.of(n,e,location.origin);if(t!==void 0)return t.kind==="image"||t.kind==="video"?Ei(t):t.link("original")===void 0?A(t):t.kind==="voice"?$e(t):t.mime.startsWith("audio/")?o("div",{},A(t),$e(t)):A(t)}function un({latitudeE6:n=0,longitudeE6:e=0,title:t}){let[i,s]=[n/1e6,e/1e6],r=`${i.toFixed(5)}, ${s.toFixed(5)}`,d=`https://www.openstreetmap.org/?mlat=${i}&mlon=${s}#map=15/${i}/${s}`;return Dt("place",t===void 0||t===""?r:`${t} (${r})`,d)}var me=class{constructor(e,t,i){this.client=e;this.id=t;let s=()=>{let d=this.pinned[this.shown];d!==void 0&&(i(d.seq),this.shown=(this.shown+1)%this.pinned.length,this.render())},r=o("span",{class:"sign",attrs:{role:"img","aria-label":a("pinned")}},k("pin"));this.element=o("button",{class:"pinned",attrs:{type:"button"},on:{click:s}},r,this.line,this.count),p(this.element,!1)}client;id;element;line=o("span",{class:"talk-line"});count=o("span",{class:"talk-line"});pinned=[];shown=0;async refresh(){let{client:e,id:t}=this;if(e.conversation(t).head===0)return;let{seqs:i}=await e.ask({pinsGet:{conversation:t}}),s=await Promise.all((i??[]).map(r=>this.find(Number(r))));this.pinned=s.filter(r=>r?.content!==void 0).reverse(),this.shown=0,this.render()}async find(e){let{client:t,id:i}=this,s=t.conversation(i).log?.messages.find(l=>l.seq===e);if(s!==void 0)return s;let{messages:r}=await t.ask({pull:{conversation:i,from:String(e),limit:1}}),[d]=r??[];return d!==void 0&&Number(d.seq)===e?Y(d):void 0}render(){let e=this.pinned[this.shown];p(this.element,e!==void 0),e!==void 0&&(this.line.replaceChildren(...H({who:this.client.name(e.sender),words:S(e).replace(/\s+/g," ").slice(0,200)})),v(this.count,this.pinned.length>1?a("partOf",{part:this.shown+1,whole:this.pinned.length}):""))}};var ge=class{constructor(e,t,i){this.client=e;this.id=t;this.back=x(a("closeThread"),"quiet",()=>i(void 0)),this.next=x("","quiet",()=>{this.firstUnread().then(i,()=>{})}),this.element=o("div",{class:"replies-bar"},this.heading,this.next,this.back)}client;id;element;heading=o("strong",{text:a("thread")});back;next;render(e){let t=this.client.conversation(this.id).threadUnread;v(this.next,a("unreadReplies",{count:t})),p(this.heading,e!==void 0),p(this.back,e!==void 0),p(this.next,e===void 0),p(this.element,e!==void 0||t>0)}async firstUnread(){let{threads:e}=this.client,t=()=>e.list(this.id).find(({following:i,unread:s})=>i&&s>0)?.root;for(let i=!0;i&&t()===void 0;)i=await e.more(this.id);return t()}};var ve=class{element=o("li",{class:"unread-line"});after;count;constructor(e){this.after=e.read,this.count=e.unread,this.element.textContent=a("unreadCount",{count:this.count})}get isNeeded(){return this.count>0}firstOf(e){return this.isNeeded?e.find(({seq:t,sender:i,gone:s})=>t>this.after&&i!==""&&s!=="GONE_HOW_DELETED"):void 0}},we=class{element;count=N();constructor(e){this.element=y("toEnd",a("toEnd"),e),this.element.className="round to-end",this.element.append(this.count.element),p(this.element,!1)}render(e,t,i,s){if(p(this.element,!e),e)return;let{bottom:r}=t.getBoundingClientRect(),d=0;for(let l=i.lastElementChild;l instanceof HTMLElement&&l.getBoundingClientRect().top>r&&!(Number(l.dataset.seq)<=s);l=l.previousElementSibling)l.dataset.seq!==void 0&&(d+=1);this.count.set(d),P(this.element,"aria-label",d===0?a("toEnd"):a("toEndUnread",{count:d}))}};var Ti=80,fn=10,Li=240,be=class{constructor(e,t,i,s){this.client=e;this.id=t;this.open=s;this.conversation=e.conversation(t),this.uploads=I.of(e),this.unlisten=this.uploads.on(D(()=>this.element.isConnected&&this.render())),this.unreadLine=new ve(this.conversation),this.isOpening=this.unreadLine.isNeeded&&e.ready,this.repliesBar=new ge(e,t,c=>this.openThread(c)),this.changesBar=new le(e,t);let r=c=>{this.carry(c)};this.compose=new ue(e,this.conversation,{send:(c,u)=>{this.follow(),e.send(t,c,this.inThread(u))},upload:(c,u)=>{this.follow(),this.uploads.add(t,c,this.inThread(u))},edit:({seq:c},u)=>r(e.edit(t,c,u)),fail:c=>this.fail(c)});let d=x(a("join"),"primary",()=>r(this.comeIn()));this.join.append(this.joinText,d),this.pins=new me(e,t,c=>{this.reveal(c)});let l=o("div",{class:"log-area"},this.log,this.endButton.element);this.element=o("section",{class:"thread",attrs:{"aria-label":a("conversation"),"data-drop-hint":a("dropFiles")}},this.header(i),this.details,this.pins.element,this.repliesBar.element,l,this.changesBar.element,this.failure,this.join,this.compose.element),p(this.failure,!1),this.log.addEventListener("scroll",()=>this.onScroll()),new ResizeObserver(()=>this.following&&this.log.scrollTo({top:this.log.scrollHeight})).observe(this.log),yi(this.element,c=>this.compose.element.hidden||this.compose.addFiles(c)),this.render(),this.refreshMembers(),this.entering=this.client.enter(t),e.threads.watch(t),this.carry(this.entering.then(()=>this.pins.refresh())),this.isOpening&&this.openAtUnread(),this.conversation.isMarked("unread")&&r(e.settings.mark(t,"unread",!1))}client;id;open;element;conversation;list=o("ol");log=o("div",{class:"said-log",attrs:{role:"log","aria-label":a("messages"),tabindex:"0"}},this.list);unreadLine;endButton=new we(()=>this.toEnd());compose;name=o("h2",{attrs:{dir:"auto"}});about=o("span",{class:"talk-line",attrs:{role:"status"}});face=o("span",{class:"face"});failure=o("p",{class:"chat-failure",attrs:{role:"alert"}});drawn=new Map;media=new Map;uploadRows=new WeakMap;uploads;unlisten;details=o("div",{class:"members",attrs:{hidden:""}});closeDetails;pins;forward;join=o("div",{class:"join-group"});joinText=o("span");repliesBar;changesBar;root;unfolded=0;fetching=!1;entering;asked=!1;more=!0;following=!0;isOpening=!1;actions={reply:e=>this.take(()=>this.compose.answer(e)),openThread:({seq:e})=>this.openThread(e),edit:e=>this.take(()=>this.compose.change(e)),recall:e=>{this.carry(this.client.recall(this.id,e.seq))},react:(e,t)=>{this.react(e,t)},pickReaction:e=>{this.carry(this.pickReaction(e))},report:e=>this.take(()=>{this.carry(this.report(e))}),joinCall:()=>{this.carry(Oe(this.client,()=>this.client.calls.join(this.id)).catch(mn))},forward:e=>this.take(()=>{this.carry(this.askWhereTo(e))}),pin:({seq:e,pinned:t})=>this.take(()=>{this.carry(this.client.pin(this.id,e,!t).then(()=>this.pins.refresh()))}),hide:({seq:e})=>{this.carry(this.client.hide(this.id,e))},resend:({cmid:e})=>{this.client.resend(this.id,e)},discard:({cmid:e})=>{this.client.discard(this.id,e)},reveal:e=>{this.reveal(e)},unfold:({seq:e})=>{this.unfolded=this.unfolded===e?0:e,this.render(),this.list.querySelector(`[data-seq="${e}"] ${this.unfolded===e?".choices button":".said-more"}`)?.focus()}};get isUntouched(){return this.root===void 0&&this.conversation.draft===""}close(){this.unlisten(),this.closeDetails?.(),this.compose.close(),this.client.settings.flush(),this.client.threads.unwatch(this.id),this.client.leave(this.id),this.element.remove()}focus(){matchMedia("(min-width: 44rem)").matches?this.compose.focus():this.log.focus({preventScroll:!0})}regroup(){this.renderHead(),this.refreshMembers(),this.carry(this.pins.refresh())}repeople(){this.render()}render(){this.renderHead(),this.repliesBar.render(this.root),this.changesBar.render();let e=this.following?void 0:this.rowInSight(),t=document.activeElement,i=t?.closest(".said-log [data-seq]")?.getAttribute("data-seq"),s=this.conversation.hasNewer?[]:this.uploads.in(this.id);se(this.list,[...this.items(),...s.map(r=>this.uploadRow(r).render())]),t instanceof HTMLElement&&t!==document.activeElement&&this.log.contains(t)?t.focus({preventScroll:!0}):i&&t?.isConnected===!1&&this.refocus(i,t),this.following?this.log.scrollTop=this.log.scrollHeight:e?.row.isConnected===!0&&(this.log.scrollTop+=e.row.getBoundingClientRect().top-e.top),this.markRead()}async reveal(e){this.following=!1,this.isOpening=!1,this.fail("");let t;try{t=await this.client.jump(this.id,e)}catch(s){return this.fail(C(s))}if(t===void 0||t.gone==="GONE_HOW_DELETED")return this.fail(a("messageUnavailable"));this.following=!1,this.more=!0,this.root!==t.thread&&this.compose.moveTo(t.thread),this.root=t.thread,this.render();let i=this.log.querySelector(`[data-seq="${e}"]`);i?.scrollIntoView({block:"center"}),i?.classList.add("found"),this.onScroll()}renderHead(){let{client:e,conversation:t}=this,{peer:i,group:s}=t,r=s===void 0?void 0:e.group(s),d=h=>e.name(h),l=U(t,r?.name,d),c=i===void 0?void 0:e.roster.status(i);this.renderDoor(r?.member===void 0&&r!==void 0),v(this.name,l);let u=ee(e,i);this.face.dataset.for!==`${l} ${c} ${u}`&&(this.face.dataset.for=`${l} ${c} ${u}`,this.face.replaceChildren(R(l,c,i??l,u)));let g=Q(e.writing(this.id),s!==void 0,d),w=r?.members??0,f=c===void 0?w===0?"":a("memberCount",{count:w}):Pt(c,e.roster.statusText(i??""));v(this.about,g===""?f:g)}markRead(){this.endButton.render(this.following,this.log,this.list,this.conversation.read),!(!(!this.isOpening&&this.following&&document.visibilityState==="visible")||!this.client.ready||this.conversation.log===void 0)&&(this.root===void 0?this.client.read(this.id):this.conversation.timeline(this.root).length>0&&this.client.threads.read(this.id,this.root).catch(()=>{}))}openThread(e){this.root=e,this.compose.moveTo(e),this.unfolded=0,this.more=!0,this.toEnd(),e!==void 0&&this.entering.then(()=>this.older(),()=>{})}inThread(e){return this.root===void 0?e:{...e,thread:String(this.root)}}shown(){let{conversation:e,root:t}=this;if(t===void 0)return e.timeline();let i=e.log?.messages.find(({seq:s})=>s===t)??e.threads.get(t)?.message;return[...i===void 0?[]:[i],...e.timeline(t)]}async openAtUnread(){let{conversation:e,unreadLine:t,log:i}=this;try{await this.entering;for(let s=0;s<fn&&(e.log?.low??0)>t.after+1&&await this.client.older(this.id);s+=1);}catch{}!this.isOpening||!this.element.isConnected||(this.render(),this.isOpening=!1,t.element.isConnected&&(i.scrollTop+=t.element.getBoundingClientRect().top-i.getBoundingClientRect().top-Ti/2),this.onScroll())}rowInSight(){let e=[...this.list.querySelectorAll("[data-seq]")],{top:t}=this.log.getBoundingClientRect(),i=e.find((s,r)=>r>0&&s.getBoundingClientRect().bottom>t)??e.at(-1);return i&&{row:i,top:i.getBoundingClientRect().top}}follow(){this.following=!0,this.isOpening=!1,this.conversation.hasNewer&&(this.more=!0,this.entering=this.client.enter(this.id),this.carry(this.entering))}toEnd(){this.follow(),this.render(),this.focus()}refocus(e,t){let i=[...this.list.querySelectorAll(`[data-seq="${e}"] button`)];(i.find(r=>r.isEqualNode(t))??i.find(r=>r.matches(".said-more")))?.focus({preventScroll:!0})}items(){let{client:e,conversation:t}=this,i=[],s=new Set,r=(h,m,b)=>{let M=this.drawn.get(h),T=M?.signature===m?M.element:b();this.drawn.set(h,{signature:m,element:T}),s.add(h),i.push(T)},d,l="",c=Date.now(),u=h=>{let m=Bt(h,c);m!==l&&(l=m,d=void 0,r(`day ${m}`,m,()=>o("li",{class:"day",text:m})))},g=this.shown(),w=this.root===void 0?this.unreadLine.firstOf(g):void 0;for(let h of g){if(h.gone==="GONE_HOW_DELETED")continue;u(h.at),h===w&&(i.push(this.unreadLine.element),d=void 0);let m={joined:Pe(d,h)&&h.content?.tip===void 0,unfolded:this.unfolded===h.seq},b=h.cmid===""?`seq ${h.seq}`:h.cmid;r(b,oi(e,t,h,m),()=>ri(e,t,h,m,this.mediaOf(b,h.content),this.actions)),d=h.content?.tip===void 0?h:void 0}let f=e.state.kind!=="online";for(let h of t.hasNewer?[]:t.unsent(this.root)){u(h.at);let m=Pe(d,{sender:e.user,at:h.at});r(h.cmid,`out ${h.failure} ${m} ${f}`,()=>ai(h,{joined:m,isOffline:f},e.name(e.user),this.mediaOf(h.cmid,h.content),this.actions)),d={sender:e.user,at:h.at}}for(let h of this.drawn.keys())s.has(h)||this.drawn.delete(h);for(let h of this.media.keys())s.has(h)||this.media.delete(h);return i}mediaOf(e,t){let i=(t?.image??t?.video??t?.voice??t?.file)?.file?.id??JSON.stringify(t??null),s=this.media.get(e),r=s?.file===i?s.element:Mi(t,this.client.files);return this.media.set(e,{file:i,element:r}),r}uploadRow(e){let t=this.uploadRows.get(e)??new fe(e,this.uploads);return this.uploadRows.set(e,t),t}refreshMembers(){let{group:e}=this.conversation;if(e===void 0||this.client.group(e)?.member===void 0)return;let t=i=>{this.compose.members=i.map(({user:s})=>s)};this.client.members(e).then(t,()=>{})}header(e){let t=y("back",a("allConversations"),e);t.classList.add("narrow-only");let i=d=>{this.carry(Oe(this.client,()=>this.client.calls.start(this.id,d)))},s=[y("phone",a("call"),()=>i(!1)),y("camera",a("videoCall"),()=>i(!0))],r=y("people",a(this.conversation.group===void 0?"about":"members"),()=>{p(this.details,this.details.hidden),r.setAttribute("aria-expanded",String(!this.details.hidden)),this.carry(this.loadDetails(e))});return r.setAttribute("aria-expanded","false"),o("header",{class:"thread-head"},t,this.face,o("div",{class:"person"},this.name,this.about),...s,r)}async pickReaction(e){let{pickEmoji:t}=await L(import("./part-7XRN2GUR.js"));t(i=>{this.react(e,i)})}async report(e){let{openReport:t}=await L(import("./part-VBWZDOU4.js"));t({client:this.client,conversation:this.id,message:e})}async askWhereTo(e){let{ForwardView:t}=await import("./part-JSSN3L5V.js");this.forward??=new t(this.client,this.open),this.details.after(this.forward.element),this.forward.open(e)}async loadDetails(e){let{showDetails:t}=await L(import("./part-YTEC34ZZ.js"));this.element.isConnected&&(this.closeDetails??=t(this.details,{client:this.client,conversation:this.conversation,leave:e}))}renderDoor(e){if(p(this.join,e),p(this.compose.element,!e),!e)return;let{group:t=""}=this.conversation,i=this.client.group(t)?.rules?.join??"JOIN_RULE_FREE",s=a(i==="JOIN_RULE_CLOSED"?"groupClosed":i==="JOIN_RULE_APPROVAL"?"groupNeedsApproval":"groupOpen");this.asked||v(this.joinText,s)}async comeIn(){let{group:e=""}=this.conversation,{accepted:t}=await this.client.ask({groupJoin:{group:e}});this.asked=t!==!0,this.asked?v(this.joinText,a("joinAsked")):await this.client.enter(this.id)}take(e){this.unfolded=0,this.render(),e()}async react(e,t){this.unfolded=0;let{ownReactions:i}=this.shown().find(({seq:s})=>s===e.seq)??e;await this.carry(this.client.react(this.id,e.seq,t,i.includes(t)))}onScroll(){if(this.isOpening)return;let{hasNewer:e,log:t}=this.conversation,i=this.log.scrollHeight-this.log.scrollTop-this.log.clientHeight;this.following=i<Ti&&!e,this.markRead(),!(this.fetching||t===void 0)&&(i<Li&&e?this.newer():this.log.scrollTop<Li&&this.more&&this.older())}async newer(){this.fetching=!0,await this.carry(this.client.newer(this.id,this.root).then(()=>{this.more=!0})),this.fetching=!1}async older(){this.fetching=!0;let e=this.root===void 0?this.client.older(this.id):this.client.threads.older(this.id,this.root);await this.carry(e.then(t=>{this.more=t})),this.fetching=!1}async carry(e){try{await e}catch(t){this.fail(C(t))}}fail(e){v(this.failure,e),p(this.failure,e!=="")}};function mn(n){throw n.code===1013?new Error(a("callIsOver")):n}var gn=2,Ci=class{element=o("div",{class:"messages-page"});style=o("style",{text:_t+qt+jt});desk;constructor(){this.begin()}route(){this.desk?.route()}close(){this.desk?.close(),this.element.remove()}begin(e){this.desk?.close(),this.desk=void 0;let t=O();if(t!==void 0)return this.show(t);document.title=ke(),this.element.replaceChildren(this.style,Xt(Ft,i=>this.show(i),e))}show(e){this.desk=new ze(e.user,t=>this.begin(t)),this.element.replaceChildren(this.style,this.desk.element)}},ze=class{constructor(e,t){this.gone=t;let i=new Mt(E(),e);this.client=new Et({host:J(),url:E().replace(/^http/,"ws"),user:e,tokens:Kt(e),store:i,shareTabs:!0}),this.list=new oe(this.client,_),this.notifier=new ae(this.client,new re(this.client.rest),D(()=>this.renderNotifications()),f=>{f!==""&&_(f)});let s=x(a("turnOn"),"quiet",()=>{this.notifier.turnOn()}),r=y("close",a("noNotifications"),()=>{this.notifier.turnOff()});this.offer=o("div",{class:"offer"},o("span",{text:a("notifyOffer")}),s,r);let d=(f,h)=>{_(f),this.sought=h===void 0?void 0:{id:f,seq:h},this.route()};this.search=new de(this.client,d,()=>this.renderLists()),this.sides={chats:this.tabButton("chats",a("chats"),this.unread.element),people:this.tabButton("people",a("people"),this.asking.element),me:this.tabButton("me",a("me"))},this.noticeButton=x("","quiet",()=>{this.client.start(),this.client.hurry()}),this.notice.append(this.noticeText,this.noticeButton);let l=y("out",a("logOut"),()=>{let f=this.unsentCount();f>0&&!confirm(a("logOutUnsent",{count:f}))||($.replace(Le),this.logOut())}),c=o("a",{class:"quiet small",text:a("calls"),attrs:{href:"#"}}),u=o("nav",{class:"tabs"},this.sides.chats,this.sides.people,this.sides.me),g=o("header",{class:"desk-head"},G(),this.who,this.newButton,c,l),w=o("div",{class:"desk-side"},g,u,this.failure,this.search.element,this.list.element,this.people,this.me,this.offer);this.place.append(this.hint),this.element=o("main",{class:"desk"},o("h1",{class:"hidden",text:a("messages")}),this.ringing,this.skip,this.notice,w,this.place),this.listen(),I.of(this.client),Nt(this.client),this.client.start(),this.renderAll()}gone;element;client;list;people=o("div",{class:"pane people-pane"});search;me=o("div",{class:"pane people-pane"});notifier;offer;ringing=o("div",{class:"ringing-place"});failure=o("p",{class:"chat-failure",attrs:{role:"alert",hidden:""}});newButton=x(a("new"),"primary",()=>this.openNew());skip=o("button",{class:"primary skip",text:a("skipToMessage"),attrs:{type:"button"},on:{click:()=>this.thread?.focus()}});who=o("span",{class:"who",attrs:{dir:"auto"}});notice=o("div",{class:"notice",attrs:{role:"status"}});noticeText=o("span");noticeButton;place=o("div",{class:"desk-thread"});hint=o("p",{class:"empty",text:a("chooseConversation")});unread=N();asking=N();sides;endings=[];thread;tab="chats";account;closePeople;closeRinging;invitation;isClosed=!1;isLoggingOut=!1;wasReady=!1;sought;close(){this.isClosed=!0;for(let e of this.endings)e();this.closePeople?.(),this.closeRinging?.(),this.account?.close(),this.thread?.close(),this.notifier.close(),this.client.close()}route(){this.followInvitation();let e=ii(this.client.user,st(location.hash)),i=this.client.ready||(this.client.conversations.get(e??"")?.head??0)>0?e:void 0;if(P(this.element,"data-open",i===void 0?void 0:""),i!==void 0&&i===this.thread?.id)return this.reveal();if(i===this.thread?.id)return;let s=this.thread?.id;this.thread?.close(),this.thread=i===void 0?void 0:new be(this.client,i,()=>at($),_),this.place.replaceChildren(this.thread?.element??this.hint),this.thread?.focus(),this.reveal(),this.renderLists(),i===void 0&&this.focusList(s)}focusList(e){document.activeElement===document.body&&!this.list.focus(e)&&this.newButton.focus()}unsentCount(){return[...this.client.conversations.values()].reduce((e,{outgoing:t})=>e+t.length,0)}onLoginEnded(){let e=this.unsentCount();this.logOut({title:a("loginEnded"),advice:e>0?a("unsentErased",{count:e}):""})}logOut(e){this.isLoggingOut||(this.isLoggingOut=!0,this.notifier.stop(),zt(this.client.user).then(()=>this.gone(e)),this.client.erase().catch(()=>{}))}reveal(){if(this.sought===void 0||this.sought.id!==this.thread?.id)return;let{seq:e}=this.sought;this.sought=void 0,this.thread.reveal(e)}listen(){let e=D(()=>this.renderLists()),t=D(()=>this.thread?.render()),i=D(()=>this.thread?.repeople()),{client:s}=this;this.endings.push(s.on("state",()=>{this.renderState(),t()}),s.on("conversations",e),s.on("calls",()=>this.onCall()),s.on("people",()=>{e(),i()}),s.on("presence",()=>{e(),this.thread?.renderHead()}),s.on("typing",g=>{e(),g===this.thread?.id&&this.thread.renderHead()}),s.on("messages",g=>{g===this.thread?.id&&t()}),s.on("group",g=>{this.thread?.id===`g:${g}`&&this.thread.regroup()}));let r=()=>{this.thread?.markRead(),document.visibilityState==="hidden"?s.settings.flush():s.resume()},d=()=>s.hurry(),l=()=>{O()?.user!==s.user&&this.onLoginEnded()},c=g=>{[...s.conversations.values()].some(({outgoing:f})=>f.some(({failure:h})=>h===void 0))&&s.storeFailure!==void 0&&g.preventDefault()},u=g=>{g.key!=="k"||!(g.ctrlKey||g.metaKey)||document.querySelector("dialog[open]")!==null||(g.preventDefault(),this.openNew())};document.addEventListener("keydown",u),document.addEventListener("visibilitychange",r),window.addEventListener("online",d),window.addEventListener("storage",l),window.addEventListener("beforeunload",c),this.endings.push(()=>document.removeEventListener("visibilitychange",r),()=>document.removeEventListener("keydown",u),()=>window.removeEventListener("online",d),()=>window.removeEventListener("storage",l),()=>window.removeEventListener("beforeunload",c))}renderAll(){this.renderLists(),this.renderState()}renderState(){let{state:e,ready:t}=this.client;if(this.isLoggingOut)return;if(e.kind==="ended"&&(e.reason==="loggedOut"||e.reason==="disabled"))return this.onLoginEnded();let i=[wn(e,t),vn(e)].filter(Boolean).join(" ");v(this.noticeText,i),p(this.notice,i!==""),v(this.noticeButton,e.kind==="ended"?a("useHere"):a("tryNow")),p(this.noticeButton,e.kind==="ended"||Ke(e)),t&&!this.wasReady&&this.thread?.isUntouched===!0&&this.client.conversation(this.thread.id).unread>0&&(this.thread.close(),this.thread=void 0),this.route(),t&&!this.wasReady&&(ti(),this.renderLists(),this.focusList()),this.wasReady=t}renderLists(){let{client:e}=this;this.list.render(this.thread?.id),p(this.skip,this.thread!==void 0),this.renderNotifications(),v(this.who,e.name(e.user)),p(this.me,this.tab==="me"),p(this.search.element,this.tab==="chats"),p(this.list.element,this.tab==="chats"&&!this.search.active),p(this.people,this.tab==="people");for(let[i,s]of Object.entries(this.sides))P(s,"aria-pressed",String(i===this.tab));let t=e.unread();this.unread.set(t),this.asking.set(e.roster.incoming.size),document.title=`${t>0?`(${t}) `:""}${a("messages")} \xB7 ${ke()}`}renderNotifications(){p(this.offer,this.tab==="chats"&&this.client.conversations.size>0&&this.notifier.state==="unasked"),this.account?.renderNotifications()}tabButton(e,t,i){return o("button",{class:"tab",attrs:{type:"button"},on:{click:()=>{this.tab=e,e==="people"&&this.load(import("./part-R45RDCR3.js"),({showPeople:r})=>this.closePeople??=r(this.people,this.client,_)),e==="me"&&this.load(import("./part-MKXTM7LM.js"),({AccountPage:r})=>(this.account??=new r(this.me,this.client,this.notifier)).refresh()),this.renderLists()}}},o("span",{text:t}),i)}openNew(){this.load(import("./part-XRENKEPS.js"),({openNewChat:e})=>e(this.client,_))}followInvitation(){let e=Ce(location.hash);if(e===this.invitation||!this.client.ready||(this.invitation=e,e===void 0))return;let t=i=>Ce(location.hash)===e&&$.replace(i===void 0?Le:ot(i));this.load(import("./part-K7QJE7ML.js"),({openInvitation:i})=>i(this.client,e,t))}onCall(){this.client.calls.ringing().length!==0&&this.load(import("./part-IPESCIPH.js"),({showRinging:e})=>this.closeRinging??=e(this.ringing,this.client,_))}load(e,t){p(this.failure,!1);let i=s=>{v(this.failure,C(s)),p(this.failure,!0)};L(e).then(s=>this.isClosed||t(s),i)}};function _(n){rt($,n)}function Ke(n){return n.kind==="connecting"&&n.tries>=gn}function vn(n){let e=Ke(n)||n.kind==="ended"&&n.reason==="broken",t="failure"in n?n.failure:void 0;return e&&t!==void 0&&t.code!==0?j(t.code,t.message):""}function wn(n,e){switch(n.kind){case"idle":case"suspended":return"";case"connecting":return Ke(n)?a("connectingLong"):n.tries===0&&!e?"":a("connecting");case"online":return"";case"ended":return n.reason==="replaced"?a("openElsewhere"):a("connectionEnded")}}export{Ci as MessagesView};
