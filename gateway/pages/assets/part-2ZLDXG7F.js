import{a as Pe}from"./part-WYNZVB75.js";import{a as z,b as C,d as Ht,e as te}from"./part-IUBZ5O3W.js";import{c as Ot}from"./part-ZNOKWCHC.js";import{a as St,b as Z,c as R,d as b,e as x,f as U,g as q}from"./part-ZWJUISYT.js";import{a as bt,b as Se}from"./part-QHBQRMHA.js";import{a as wt,b as L}from"./part-XOGNTPVA.js";import{a as ee,b as Ct,g as Pt,h as At}from"./part-2T6IF4IT.js";import{a as yt,b as xt,c as S,d as kt,e as Et,f as j,g as Mt,h as Y,i as Tt,j as _,k as Lt,l as Q,m as Ce}from"./part-UDOEJECV.js";import{b as dt,c as lt,d as ct,e as pt,f as ht,g as ut,h as mt,i as Le,j as ft,k as J,l as gt,m as vt}from"./part-DLXILBNI.js";import{a}from"./part-XIJOJP53.js";import{a as G}from"./part-SC7ARXJR.js";import{a as at}from"./part-QBWJXC2P.js";import{a as Me,b as et,c as tt,e as Te,f as it,g as nt,h as F}from"./part-YHKKFVFF.js";import{c as Xe}from"./part-3WNBF7K3.js";import{c as st}from"./part-V5273XNH.js";import"./part-FCIRS5PW.js";import{b as ot,c as rt,d as $}from"./part-UUFHYQKS.js";import{a as ye,b as X,d as B,e as Ee,f as Qe,h as Ze,i as W}from"./part-U2424LDC.js";import{b as k,c as V}from"./part-BYHADL6A.js";import{a as o,b as v,c as A,d as h}from"./part-OCTPFBOR.js";import{b as E}from"./part-JCGCRTYA.js";import{a as Ye}from"./part-MAPWR3MI.js";import{b as xe,c as Ge,d as ke,g as Je,l as T}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var Bt=`/* Files in a conversation: pictures, voice, uploads, the tray and the viewer. */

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
`;var Rt=`/* Messages: a list and a conversation side by side; on a phone one at a time. */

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
`;var It=`/* One conversation. */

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

.replies-bar {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: 10px;
  padding: 6px 18px;
  border-bottom: 1px solid var(--line);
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
  margin-bottom: 4px;
  padding: 3px 9px;
  border-inline-start: 3px solid var(--accent);
  border-radius: 5px;
  background: color-mix(in srgb, var(--accent) 9%, transparent);
  color: var(--muted);
  font-size: 0.86rem;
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
`;var Si={Firefox:/Firefox|FxiOS/,Edge:/Edg/,Chrome:/Chrome|CriOS/,Safari:/Safari/},Ci={Android:/Android/,iOS:/iPhone|iPad/,Windows:/Windows/,macOS:/Mac/,ChromeOS:/CrOS/,Linux:/Linux/};function Ae(s){let e=t=>Object.entries(t).find(([,i])=>i.test(s))?.[0];return[e(Si),e(Ci)].filter(Boolean).join(", ")}var Oe="stoa.login",Ut="stoa.device",D=G();function O(){try{let s=JSON.parse(localStorage.getItem(Oe)??"null");return typeof s?.refreshToken=="string"?s:void 0}catch{return}}async function qt(s,e,t){t&&await dt(D,E(),s,e);let i=await lt(D,E(),{user:s,password:e,device:_t(),name:Ae(navigator.userAgent)});return ie(i),i}async function Dt(){let s=await ct(D,E()).catch(()=>{});if(!s?.available)return;let e=_t();return{...s,send:(t,i)=>pt(D,E(),{number:t,device:e,language:navigator.language,...i&&{channel:i}}),async enter(t,i,n){let r=await ht(D,E(),{number:t,code:i,device:e,name:Ae(navigator.userAgent),...n===void 0?{}:{user:n}});return r!==void 0&&ie(r),r}}}async function Nt(s){let e=O();e?.user===s&&(ie(void 0),await mt(D,E(),e).catch(()=>{}))}function jt(s){let e=()=>{let t=O();return t?.user===s?t:void 0};return ut(D,E(),{get:e,set:ie,inTurn:Pi})}function Pi(s){return"locks"in navigator?navigator.locks.request("stoa.login",s):s()}function ie(s){try{s===void 0?localStorage.removeItem(Oe):localStorage.setItem(Oe,JSON.stringify(s))}catch{}}function _t(){try{let s=localStorage.getItem(Ut)??`web-${xe(12)}`;return localStorage.setItem(Ut,s),s}catch{return`web-${xe(12)}`}}function Wt(s,e,t){let i=bt(),n=o("input",{attrs:{type:"password",name:"password",autocomplete:"current-password",minlength:"8",maxlength:"256",required:""}});i.value=O()?.user??"";let r=Ze();W(r,t);let d=o("button",{class:"primary",text:a("logIn"),attrs:{type:"submit",value:"login"}}),l=o("button",{class:"quiet",text:a("signUp"),attrs:{type:"submit",value:"signup"}}),c=o("fieldset",{},o("legend",{class:"hidden",text:a("yourAccount")}),Ee(a("userName"),i),Ee(a("password"),n,a("passwordHint")),r,o("div",{class:"enter-actions"},d,l)),u=o("form",{class:"enter-form"},o("h1",{text:a("yourMessages")}),c);u.addEventListener("submit",w=>{w.preventDefault();let y=w.submitter===l;m(y)});async function m(w){c.disabled=!0,v(w?l:d,a("oneMoment")),W(r,void 0);try{e(await s(i.value.trim(),n.value,w))}catch(y){W(r,Se(y))}finally{c.disabled=!1,v(d,a("logIn")),v(l,a("signUp"))}}function g(w){let y=()=>{T(import("./part-IYC22KRH.js")).then(({PhoneLogin:P})=>new P(w,p,e,()=>p.replaceChildren(u)).askNumber()).catch(P=>W(r,Se(P)))};c.append(o("button",{class:"quiet",text:a("byPhone"),attrs:{type:"button"},on:{click:y}}))}let p=o("main",{class:"enter-main"},u);Dt().then(w=>w&&g(w));let f=o("a",{class:"quiet",text:a("calls"),attrs:{href:"#"}});return o("div",{class:"enter"},o("header",{class:"join-header"},X(),f),p,Qe())}var Ft=/^(class|style|title|aria-.*)$/,He=new WeakMap;function ne(s,e){let t=new Set(e);for(let i of[...s.children])t.has(i)||i.remove();e.forEach((i,n)=>{let r=s.children[n];r!==i&&s.insertBefore(i,r??null)})}function Be(s,e){let t=s&&He.get(s);if(s===void 0||t===void 0)return $t(e);let i=zt(e);if(t.whole===i.whole)return s;let[n,r]=[[...s.children],[...e.children]];if(!(t.self===i.self&&n.length===r.length)||Ai(e)){let l=s===document.activeElement;return s.replaceWith($t(e)),l&&e.focus({preventScroll:!0}),e}for(let l of new Set([...t.looks.keys(),...i.looks.keys()]))t.looks.get(l)!==i.looks.get(l)&&A(s,l,i.looks.get(l));return n.forEach((l,c)=>{let u=r[c];u!==void 0&&Be(l,u)}),He.set(s,i),s}function $t(s){for(let e of[s,...s.querySelectorAll("*")])He.set(e,zt(e));return s}function zt(s){let e=[...s.attributes].map(({name:i,value:n})=>[i,n]),t=e.filter(([i])=>!Ft.test(i));return{whole:s.outerHTML,looks:new Map(e.filter(([i])=>Ft.test(i))),self:JSON.stringify([s.tagName,t])}}function Ai(s){return s.childElementCount===0||[...s.childNodes].some(e=>e.nodeType===Node.TEXT_NODE)}var Kt=200,se=class{constructor(e,t){this.client=e;this.open=t;this.element=o("div",{class:"pane"},this.archive,this.empty,this.list,this.more),this.list.addEventListener("keydown",Hi),this.more.hidden=!0}client;open;element;list=o("ul",{class:"talks",attrs:{"aria-label":a("conversations")}});empty=o("p",{class:"empty",text:a("noConversations")});rows=new Map;more=o("button",{class:"quiet small",text:a("showOlder"),attrs:{type:"button"},on:{click:()=>this.showMore()}});archive=o("button",{class:"quiet small archive",attrs:{type:"button"},on:{click:()=>this.toggleArchive()}});showsArchive=!1;rowsMax=Kt;chosen;focus(e=""){let t=(this.rows.get(e)?.element??this.list).querySelector("button");return t?.focus(),t!==null}render(e){this.chosen=e;let t=this.client.list(),i=t.filter(l=>l.isMarked("archived"));i.length===0&&(this.showsArchive=!1),h(this.archive,i.length>0),v(this.archive,this.showsArchive?a("backToChats"):a("archivedCount",{count:i.length}));let n=this.showsArchive?i:t.filter(l=>!l.isMarked("archived")),r=n.slice(0,this.rowsMax);this.more.hidden=n.length<=this.rowsMax,this.empty.hidden=t.length>0||!this.client.ready,ne(this.list,r.map(l=>this.row(l,l.id===e)));let d=new Set(r.map(({id:l})=>l));for(let l of this.rows.keys())d.has(l)||this.rows.delete(l)}toggleArchive(){this.showsArchive=!this.showsArchive,this.render(this.chosen)}showMore(){this.rowsMax+=Kt,this.render(this.chosen)}row(e,t){let{client:i}=this,{id:n,peer:r,group:d,unread:l,at:c,last:u}=e,m=Ei=>i.name(Ei),g=j(e,void 0,m),p=r===void 0?void 0:i.roster.status(r),f=Y(i.writing(n),d!==void 0,m),w=e.outgoing.at(-1)?.content.text?.text,y=t?"":e.draft,M=y!==""?{who:a("draft"),words:y}:w!==void 0?{who:a("you"),words:w}:kt(u,i.user,d!==void 0,m),P=f!==""?{who:"",words:f}:M,H=Q(c,Date.now()),Fe=i.muted(n),$e={pinned:e.pinned,muted:Fe,mentioned:e.mentioned,marked:l===0&&e.isMarked("unread"),replies:e.threadUnread},ze=Z(i,r),Ke=JSON.stringify([g,p,P,H,l,t,f,$e,ze]),we=this.rows.get(n);if(we?.signature===Ke)return we.element;let be=U();be.set(l),Fe&&be.element.classList.add("muted");let ki=o("button",{class:"talk",attrs:{type:"button","aria-current":t?"true":void 0,"data-conversation":n},on:{click:()=>this.open(n)}},R(g,p,r??g,ze),o("span",{class:"talk-name",text:g,attrs:{dir:"auto"}}),o("time",{text:H}),o("span",{class:f===""?"talk-line":"talk-line writing"},...B(P)),Oi($e,be.element)),Ve=Be(we?.element,o("li",{},ki));return this.rows.set(n,{signature:Ke,element:Ve}),Ve}};function Oi({pinned:s,muted:e,mentioned:t,marked:i,replies:n},r){let d=(m,g)=>o("span",{class:"sign",attrs:{role:"img","aria-label":g,title:g}},k(m)),l=t?o("span",{class:"unread",text:"@",attrs:{role:"img","aria-label":a("mentioned")}}):void 0,c=i?o("span",{class:"unread marked",attrs:{role:"img","aria-label":a("markedUnread")}}):void 0,u=n>0?o("span",{class:"unread",text:`\u21B3${n}`,attrs:{role:"img","aria-label":a("unreadReplies",{count:n})}}):void 0;return o("span",{class:"marks"},s?d("pin",a("pinned")):void 0,e?d("bellOff",a("muted")):void 0,l,c,u,r)}function Hi(s){let e=s.target.closest("li"),t={ArrowDown:e?.nextElementSibling,ArrowUp:e?.previousElementSibling}[s.key];t&&(s.preventDefault(),t.querySelector("button")?.focus())}var oe=class{constructor(e){this.rest=e}rest;async vapidKey(){let{kinds:e,vapidPublicKey:t}=await this.rest.ask("GET","/push");return e?.includes("PUSH_KIND_WEB_PUSH")===!0?t:void 0}async register(e){let{endpoint:t,keys:i}=e.toJSON();await this.rest.ask("PUT",await this.targetPath(),{kind:"PUSH_KIND_WEB_PUSH",endpoint:t,keys:i,page:location.origin+location.pathname})}async unregister(){await this.rest.ask("DELETE",await this.targetPath())}settings(){return this.rest.ask("GET","/push/settings")}change(e){return this.rest.ask("PATCH","/push/settings",e)}async targetPath(){return`/push/targets/${encodeURIComponent(await this.rest.device())}`}};function Re(){return"serviceWorker"in navigator&&"Notification"in window}async function Vt(){return await navigator.serviceWorker.register(ee),navigator.serviceWorker.ready}async function Xt({pushManager:s},e){let t=await e.vapidKey();if(t===void 0)return!1;let i=Uint8Array.from(atob(t.replaceAll("-","+").replaceAll("_","/")),d=>d.charCodeAt(0)),n=await s.getSubscription(),r=new Uint8Array(n?.options.applicationServerKey??[]);return n!==null&&r.join()!==i.join()&&await n.unsubscribe(),await e.register(await s.subscribe({userVisibleOnly:!0,applicationServerKey:i})),!0}async function Ie(s){At(0),await Pt(s,()=>!0),await(await s.pushManager.getSubscription())?.unsubscribe()}var re=class{constructor(e,t,i,n){this.client=e;this.api=t;this.changed=i;if(this.deafen=e.on("state",()=>{e.state.kind==="online"&&this.state==="open"&&this.start()}),!Re())return;let{signal:r}=this.ended,d=({data:l,ports:c})=>l.kind==="ask"?c[0]?.postMessage(!0):n(l.conversation);navigator.serviceWorker.addEventListener("message",d,{signal:r}),window.addEventListener("storage",({key:l})=>{l?.endsWith(this.key)&&this.follow()},{signal:r}),document.addEventListener("visibilitychange",()=>{document.hidden&&this.running&&this.load().catch(()=>{})},{signal:r}),this.state==="starting"&&this.start()}client;api;changed;settings;running;reach="starting";ended=new AbortController;deafen;get state(){if(!Re())return"unsupported";if(Notification.permission==="denied")return"blocked";let e=Ge(this.key);return e===void 0?"unasked":e==="on"&&Notification.permission==="granted"?this.reach:"off"}async turnOn(){await Notification.requestPermission()==="granted"&&ke(this.key,"on"),await this.follow()}async turnOff(){let e=this.running!==void 0;ke(this.key,"off"),e&&this.api.unregister().catch(()=>{}),await this.follow()}async load(){this.settings=await this.api.settings(),this.changed()}async save(e){this.settings=await this.api.change(e),this.changed()}async stop(){let{running:e}=this;this.running=void 0,this.reach="starting",e?.announcer.close(),e!==void 0&&await Ie(e.registration).catch(()=>{})}close(){this.ended.abort(),this.deafen(),this.running?.announcer.close()}get key(){return`notifications.${this.client.user}`}get isWanted(){return!this.ended.signal.aborted&&["starting","open","on"].includes(this.state)}async follow(){this.changed(),await(this.isWanted?this.start():this.stop())}async start(){this.reach="starting";try{let[e,{Announcer:t}]=await Promise.all([Vt(),import("./part-PYXMCDJC.js")]);if(!this.isWanted)return;this.running??={registration:e,announcer:new t(this.client,e,()=>this.settings)},await this.load(),this.reach=await Xt(e,this.api)?"on":"open",this.state==="off"&&await Ie(e)}catch{this.reach="open"}this.changed()}};function Gt(){if(!("serviceWorker"in navigator))return;let{serviceWorker:s}=navigator,e=()=>{s.ready.then(({active:t})=>t?.postMessage(Ct))};s.oncontrollerchange=e,s.register(ee).then(e,()=>{})}function Jt(s,e){return e?.startsWith("c:")&&!e.split(":").includes(s,1)?void 0:e}var Yt=30,Bi=200,Ri=30,ae=class{constructor(e,t,i){this.client=e;this.open=t;this.changed=i;this.more=x(a("more"),"quiet",()=>{this.page()});let n=o("form",{class:"search-form",attrs:{role:"search"}},this.field);n.addEventListener("submit",r=>{r.preventDefault(),this.begin()}),this.field.addEventListener("input",()=>{this.field.value.trim()===""&&this.begin()}),this.element=o("div",{class:"search-pane"},n,this.note,this.rows,this.more),this.tell(""),h(this.more,!1)}client;open;changed;element;field=o("input",{attrs:{type:"search","aria-label":a("searchMessages"),placeholder:a("searchMessages"),dir:"auto",maxlength:"60",autocomplete:"off",enterkeyhint:"search"}});rows=o("ul",{class:"talks",attrs:{"aria-label":a("found")}});note=o("p",{class:"empty",attrs:{role:"status"}});more;words="";next="";get active(){return this.words!==""}async begin(){this.words=this.field.value.trim(),this.next="",this.rows.replaceChildren(),this.tell(""),h(this.more,!1),this.changed(),this.active&&await(this.client.state.kind==="online"?this.page():this.showStored())}async showStored(){let{words:e}=this,t=await this.client.search(e);e===this.words&&(this.rows.replaceChildren(...t.slice(0,Bi).map(({conversation:i,message:n})=>this.row(i,n))),this.tell(a("storedOnly")))}async page(){let{words:e}=this;this.tell(a("searching")),h(this.more,!1);let t=this.rows.childElementCount;try{for(let i=0;i<Ri&&this.rows.childElementCount-t<Yt;i+=1){let n=await this.client.ask({search:{words:e,after:this.next,limit:Yt}});if(e!==this.words)return;if(this.rows.append(...(n.messages??[]).map(({conversation:r,message:d})=>this.row(r,J(d)))),this.next=n.next??"",this.next==="")break}h(this.more,this.next!==""),this.tell(this.rows.childElementCount>0?"":this.next!==""?a("nothingYet"):a("nothingFound",{words:e}))}catch(i){if(e!==this.words)return;h(this.more,this.next!==""),this.tell(L(i))}}row(e,t){let{client:i}=this,n=i.conversation(e),r=m=>i.name(m),{group:d,peer:l}=n,c=j(n,d===void 0?void 0:i.group(d)?.name,r),u=o("button",{class:"talk",attrs:{type:"button"},on:{click:()=>this.open(e,t.seq)}},R(c,void 0,l??c),o("span",{class:"talk-name",text:c,attrs:{dir:"auto"}}),o("time",{text:Q(t.at,Date.now())}),o("span",{class:"talk-line"},...B({who:t.sender===i.user?a("you"):r(t.sender),words:Et(S(t),this.words)})));return o("li",{},u)}tell(e){v(this.note,e),h(this.note,e!=="")}};var Ii=["\u{1F44D}","\u2764\uFE0F","\u{1F602}","\u{1F389}"],Qt=8;function Zt(s,e){let{read:t,delivered:i}=s.receipts(e),n=s.group===void 0?1:Math.max(1,s.members-1);return t>=n?"read":i>=n?"delivered":"sent"}function ei(s,e,t,i){let n=t.sender===s.user?Zt(e,t.seq):"",r=t.replyTo===void 0?void 0:ri(s,e,t.replyTo),d=[t.sender,...t.content?.tip?.users??[]].map(c=>s.name(c)),l=i.unfolded?e.receipts(t.seq).read:0;return JSON.stringify([t.seq,t.revision,t.gone,n,r,d,i,l,e.threads.get(t.seq)?.unread])}function ti(s,e,t,i,n,r){if(t.content?.tip!==void 0)return o("li",{class:"tip",text:yt(t.content.tip,s.user,y=>s.name(y))});let d=t.sender===s.user,l=o("div",{class:"bubble"});!d&&e.group!==void 0&&!i.joined&&l.append(o("span",{class:"chat-name",text:s.name(t.sender),attrs:{dir:"auto"}})),t.replyTo!==void 0&&l.append(o("span",{class:"quote"},...B(ri(s,e,t.replyTo))));let c=Le(t.content);l.append(c===void 0?n??si(t,s.name(s.user)):qi(t,c,r)),l.append(oi(t.at,t.edited&&c===void 0,d?Zt(e,t.seq):void 0));let u=o("div",{class:"said-row"},l);if(t.gone===void 0){let y=b("more",a("messageActions"),()=>r.unfold(t));y.classList.add("said-more"),y.setAttribute("aria-expanded",String(i.unfolded)),u.append(y),l.addEventListener("click",M=>{!M.composedPath().some(H=>H instanceof Element&&H.matches("a, button, input"))&&String(getSelection())===""&&r.unfold(t)})}let m=Object.entries(t.reactions).map(([y,M])=>o("button",{class:"reaction",text:M>1?`${y} ${M}`:y,attrs:{type:"button"},on:{click:()=>r.react(t,y)}})),{mentions:g,mentionAll:p}=t.options,f=!d&&(p===!0||g?.includes(s.user)===!0),w=o("li",{class:ni(d,i,t.gone!==void 0,f),attrs:{"data-seq":String(t.seq)}},u);return m.length>0&&w.append(o("div",{class:"reactions"},...m)),t.replies>0&&w.append(Ui(e,t,r)),i.unfolded&&w.append(...Ni(s,e,t),Di(t,d,r)),w.style.setProperty("--hue",String(st(t.sender))),w}function ii(s,e,t,i,n){let r={content:s.content,gone:void 0},d=o("div",{class:"bubble"},i??si(r,t),oi(s.at,!1,s.failure===void 0?"sending":"failed")),l=o("li",{class:ni(!0,{joined:e,unfolded:!1},!1)},o("div",{class:"said-row"},d));if(s.failure!==void 0){let c=x(a("sendAgain"),"quiet",()=>n.resend(s)),u=x(a("discard"),"quiet",()=>n.discard(s));l.append(o("div",{class:"choices"},o("span",{class:"chat-failure",text:wt(s.failureCode,s.failure)}),c,u))}return l}function Ui(s,e,t){let i=x(a("replyCount",{count:e.replies}),"quiet",()=>t.openThread(e)),n=s.threads.get(e.seq)?.unread??0;return n>0&&i.append(" ",o("span",{class:"unread",text:String(n),attrs:{role:"img","aria-label":a("unreadReplies",{count:n})}})),o("div",{class:"reactions replies"},i)}function ni(s,e,t,i=!1){return["said",s?"own":"",e.joined?"joined":"",t?"gone":"",i?"meant":""].filter(Boolean).join(" ")}function si(s,e){let t=at(S(s)).map(({text:i,href:n})=>n===void 0?document.createTextNode(i):o("a",{text:i,attrs:{href:Xe(n,E(),e),target:"_blank",rel:"noopener noreferrer nofollow"}}));return o("span",{class:"words",attrs:{dir:"auto"}},...t)}function oi(s,e,t){let i=o("time",{text:Tt(s),attrs:{datetime:new Date(s).toISOString(),title:new Date(s).toLocaleString(Je(),{dateStyle:"full",timeStyle:"short"})}}),n=t===void 0?void 0:o("span",{class:"ticks",attrs:{role:"img","aria-label":a(t),title:a(t),"data-tick":t}});return n!==void 0&&t!=="sending"&&t!=="failed"&&n.append(k("check")),n!==void 0&&(t==="read"||t==="delivered")&&n.append(k("check")),o("span",{class:"bubble-foot"},e?o("span",{text:a("edited")}):void 0,i,n)}function qi(s,e,t){let i=e.outcome===void 0?x(a("join"),"primary",t.joinCall):void 0;return o("span",{class:"call-card",attrs:{"data-outcome":e.outcome}},k(e.video?"camera":"phone"),o("span",{text:S(s)}),i)}function Di(s,e,t){let i=Ii.map(c=>o("button",{class:"reaction",text:c,attrs:{type:"button","aria-label":a("reactWith",{reaction:c})},on:{click:()=>t.react(s,c)}})),n=b("emoji",a("moreReactions"),()=>t.pickReaction(s));n.className="reaction";let d=[["reply",!0,t.reply],["replyInThread",s.thread===void 0,t.openThread],["forward",Le(s.content)===void 0,t.forward],[s.pinned?"unpin":"pin",!0,t.pin],["edit",e&&s.content?.text!==void 0,t.edit],["deleteForMe",!0,t.hide],["deleteForEveryone",e,t.recall],["report",!e,t.report]].filter(([,c])=>c).map(([c,,u])=>x(a(c),"quiet",()=>u(s)));return o("div",{class:"choices",on:{keydown:({key:c})=>c==="Escape"&&t.unfold(s)}},...i,n,...d)}function Ni(s,e,{sender:t,seq:i}){if(t!==s.user||e.group===void 0)return[];let n=[...e.cursors].filter(([d,l])=>d!==s.user&&l.read>=i).map(([d])=>s.name(d)),r=xt(n.slice(0,Qt),n.length-Qt);return[o("span",{class:"talk-line readers",text:n.length===0?a("readByNobody"):a("readBy",{names:r})})]}function ri(s,e,t){let i=e.log?.messages.find(n=>n.seq===t);return i===void 0?{who:"",words:a("earlierMessage")}:{who:s.name(i.sender),words:S(i).slice(0,100)}}var ji=/(^|[\s(])@([A-Za-z0-9\-_.@+=|~]{1,64})/g;function ai(s,e){return/(?:^|[\s(])@([^\s@]*)$/.exec(s.slice(0,e))?.[1]}function di(s,e){let t=new Set(e),i=new Set,n=!1;for(let[,,r=""]of s.matchAll(ji)){let d=t.has(r)?r:r.replace(/[.]+$/,"");t.has(d)?i.add(d):d==="all"&&e.length>0&&(n=!0)}return{...i.size>0?{mentions:[...i].slice(0,50)}:{},...n?{mentionAll:!0}:{}}}var _i=/^image\/(jpeg|png|gif|webp|avif)$/,de=class{constructor(e){this.removed=e}removed;element=o("ul",{class:"tray",attrs:{"aria-label":a("filesToSend"),hidden:""}});chosen=new Map;get count(){return this.chosen.size}add(e){let t=b("close",a("removeFile",{name:e.name}),()=>{this.chosen.delete(n),n.remove(),h(this.element,this.count>0),this.removed()}),i=o("span",{},o("span",{class:"card-name",text:e.name,attrs:{dir:"auto"}}),o("span",{class:"talk-line",text:z(e.size)})),n=o("li",{class:"card"},_i.test(e.type)?Wi(e):k("file"),i,t);this.chosen.set(n,e),this.element.append(n),h(this.element,!0),n.scrollIntoView({block:"nearest",inline:"end"})}take(){let e=[...this.chosen.values()];return this.chosen.clear(),this.element.replaceChildren(),h(this.element,!1),e}};function Wi(s){let e=o("img",{attrs:{src:URL.createObjectURL(s),alt:""}});for(let t of["load","error"])e.addEventListener(t,()=>URL.revokeObjectURL(e.src));return e.addEventListener("error",()=>e.replaceWith(k("image"))),e}function li(s,e){let{voice:t}=s;return t===void 0?s:e===void 0?{file:{file:t.file}}:{voice:{...t,durationMs:t.durationMs||e}}}var Fi="stoa.uploads",Ue="uploads";async function qe(s){await ce(e=>e.put(s))}async function le(s){await ce(e=>e.delete(s))}async function ci(){await ce(s=>s.clear())}async function pi(){return(await ce(e=>e.getAll())??[]).sort((e,t)=>e.at-t.at)}var $i;async function ce(s){try{let e=(await($i??=zi())).transaction(Ue,"readwrite"),t=s(e.objectStore(Ue));return await new Promise(i=>{e.oncomplete=()=>i(t.result),e.onabort=()=>i(void 0)})}catch{return}}function zi(){return new Promise((s,e)=>{let t=indexedDB.open(Fi,1);t.onupgradeneeded=()=>t.result.createObjectStore(Ue,{keyPath:"cmid"}),t.onsuccess=()=>s(t.result),t.onerror=()=>e(t.error)})}var De=50,Ki=24*36e5,hi=new WeakMap,I=class s{constructor(e){this.client=e;e.on("state",()=>this.onState()),this.onState()}client;static of(e){let t=hi.get(e)??new s(e);return hi.set(e,t),t}all=[];listeners=new Set;latestAt=0;isOnline=!1;on(e){return this.listeners.add(e),()=>this.listeners.delete(e)}in(e){return this.all.filter(({kept:t})=>t.conversation===e)}get room(){return De-this.all.length}add(e,t,i){this.latestAt=Math.max(Date.now(),this.latestAt+1);let n={...t,cmid:ft(this.latestAt),user:this.client.user,conversation:e,options:i,at:this.latestAt},r=ui(n.cmid);qe(n),this.enqueue(n,()=>{r.then(d=>d?.())})}retry(e){e.state.kind==="failed"&&(e.state={kind:"waiting"}),this.advance()}cancel(e){let{id:t,cmid:i}=e.kept;t!==void 0&&this.client.files.cancel(t).catch(()=>{}),le(i).then(e.release),this.remove(e)}async adopt(){for(let e of await pi())if(e.user!==this.client.user||e.at<Date.now()-Ki)le(e.cmid);else if(!this.all.some(t=>t.kept.cmid===e.cmid)){let t=await ui(e.cmid);t!==void 0&&this.enqueue(e,t)}}enqueue(e,t){this.all.push({kept:e,state:{kind:"waiting"},sentBytes:0,release:t}),this.advance()}remove(e){"stop"in e.state&&e.state.stop.abort(),this.all=this.all.filter(t=>t!==e),this.advance()}advance(){for(let e of this.client.state.kind==="ended"?[]:this.all){let t=this.in(e.kept.conversation).find(({state:i})=>i.kind!=="failed");e===t&&e.state.kind==="waiting"&&this.run(e)}for(let e of this.listeners)e()}async run(e){let{kept:t}=e,i=new AbortController,n=(r,d=e.sentBytes)=>{Object.assign(e,{state:{kind:r,stop:i},sentBytes:d});for(let l of this.listeners)l()};n("sending");try{await Vi(t.blob);let{content:r={}}=await this.client.files.upload(t.blob,{name:t.name,resume:t.id,signal:i.signal,created:d=>{qe(Object.assign(t,{id:d}))},progress:d=>n("sending",d),interrupted:()=>n("interrupted")});this.send(e,r),this.remove(e)}catch(r){if(i.signal.aborted)return;e.state={kind:"failed",reason:Xi(r)},this.advance()}}async send({kept:e,release:t},i){await this.client.send(e.conversation,li(i,e.voiceMs),e.options,e.cmid),this.client.state.kind!=="ended"&&await le(e.cmid),t()}onState(){let e=this.isOnline;if(this.isOnline=this.client.state.kind==="online",this.isOnline&&!e&&this.adopt(),this.client.state.kind==="ended"){O()===void 0&&ci();for(let t of this.all)t.release(),this.remove(t)}}};function ui(s){return"locks"in navigator?new Promise(e=>{navigator.locks.request(`stoa.upload ${s}`,{ifAvailable:!0},t=>t===null?e(void 0):new Promise(i=>e(i)))}):Promise.resolve(()=>{})}async function Vi(s){await s.slice(0,1).arrayBuffer()}function Xi(s){return s instanceof DOMException?a("unreadableFile"):L(s)}var Gi=4e3,Ji=6,Ne=new WeakMap,pe=class{constructor(e,t,i){this.client=e;this.conversation=t;this.actions=i;this.input=o("textarea",{attrs:{rows:"1",placeholder:a("message"),"aria-label":a("message"),dir:"auto","aria-autocomplete":"list","aria-controls":"mention-matches",maxlength:String(Gi),enterkeyhint:$()?"enter":"send"},on:{input:()=>this.onInput(),keydown:n=>this.onKey(n),blur:()=>this.offer([])}}),this.aside.append(this.asideText,b("close",Ye("cancel"),()=>this.plain())),this.form=this.textForm(),this.element=o("div",{class:"compose"},this.aside,this.matches,this.attach,this.tray.element,this.form);for(let n of[this.aside,this.matches,this.attach])h(n,!1);this.input.value=t.draft}client;conversation;actions;element;members=[];input;aside=o("div",{class:"aside"});asideText=o("span",{class:"talk-line"});matches=o("ul",{class:"matches",attrs:{role:"listbox",id:"mention-matches","aria-label":a("people")}});attach=o("div");tray=new de(()=>this.focus());recorder;form;root;replying;editing;begun="";chosen=0;found=[];focus(){this.input.focus()}close(){this.recorder?.discard()}addFiles(e){let t=Math.max(0,I.of(this.client).room-this.tray.count);for(let i of e.slice(0,t))this.tray.add(i);this.actions.fail(e.length>t?a("tooManyFiles",{count:De}):""),h(this.attach,!1),$()||this.focus()}moveTo(e){e!==this.root&&(this.plain(),this.root=e,this.input.value=e===void 0?this.conversation.draft:Ne.get(this.conversation)?.get(e)??"",this.grow())}answer(e){this.plain(),this.replying=e,this.note(a("replyingTo",{name:this.client.name(e.sender),text:S(e).slice(0,80)}))}change(e){this.plain(),this.begun=this.input.value,this.editing=e,this.input.value=S(e),this.note(a("editing"))}textForm(){let e=o("button",{class:"primary square",attrs:{type:"submit","aria-label":a("send"),title:a("send")}});V(e,"send");let t=b("attach",a("attach"),()=>this.carry(this.toggleAttach())),i=b("mic",a("recordVoice"),()=>this.carry(this.record())),n=b("emoji",a("emoji"),()=>this.pickEmoji()),r=o("form",{class:"chat-form"},t,this.input,n,i,e);return r.addEventListener("submit",d=>{d.preventDefault(),this.submit()}),r}pickEmoji(){let e=t=>{this.input.setRangeText(t,this.input.selectionStart,this.input.selectionEnd,"end"),this.focus(),this.onInput()};this.carry(T(import("./part-DNZSKGC4.js")).then(({pickEmoji:t})=>t(e)))}async toggleAttach(){h(this.attach,this.attach.hidden);let{attachForm:e}=await import("./part-LRI3E7QT.js");if(this.attach.hasChildNodes())return;let t=i=>{h(this.attach,!1),this.actions.send(i,this.answering()),this.plain()};this.attach.append(e({choose:i=>this.addFiles(i),send:t,fail:this.actions.fail}))}carry(e){e.catch(t=>this.actions.fail(L(t)))}submit(){let e=this.input.value.trim(),{editing:t}=this,i=t===void 0?this.tray.take():[];if(e===""&&i.length===0)return;for(let r of i)this.actions.upload({blob:r,name:r.name},this.answering());let n={...this.answering(),...di(e,this.members)};this.input.value="",this.plain(),this.grow(),this.saveDraft(this.input.value),this.actions.fail(""),t!==void 0?this.actions.edit(t,{text:{text:e}}):e!==""&&this.actions.send({text:{text:e}},n)}saveDraft(e){let{conversation:t,root:i}=this;i===void 0?this.client.settings.draft(t.id,e):Ne.set(t,(Ne.get(t)??new Map).set(i,e))}async record(){this.actions.fail("");let{Recorder:e}=await T(import("./part-E6WLJAPG.js"));this.element.isConnected&&(this.recorder??=new e(t=>this.recorded(t)),this.form.after(this.recorder.element),await this.recorder.start()&&h(this.form,!1))}recorded(e){if(h(this.form,!0),$()||this.focus(),e!==void 0){if(e.blob.size===0)return this.actions.fail(a("nothingRecorded"));this.actions.upload(e,this.answering()),this.plain()}}answering(){return this.replying===void 0?{}:{replyTo:String(this.replying.seq)}}note(e){v(this.asideText,e),h(this.aside,!0),this.grow(),this.input.focus()}plain(){this.editing!==void 0&&(this.input.value=this.begun),this.editing=void 0,this.begun="",this.replying=void 0,h(this.aside,!1),this.offer([]),this.grow()}grow(){this.input.style.height="auto",this.input.style.height=`${Math.min(this.input.scrollHeight+2,140)}px`}onInput(){this.grow();let{value:e}=this.input;this.client.typing(this.conversation.id,e!==""),this.editing===void 0&&this.saveDraft(e.trim()===""?"":e);let t=ai(e,this.input.selectionStart)?.toLowerCase();if(t===void 0||this.members.length===0)return this.offer([]);let i=n=>n.toLowerCase().startsWith(t)||this.client.name(n).toLowerCase().startsWith(t);this.offer([...this.members.filter(n=>n!==this.client.user&&i(n)),..."all".startsWith(t)?["all"]:[]].slice(0,Ji))}offer(e){this.found=e,this.chosen=0;let t=i=>{let n=i==="all"?a("everybody"):this.client.name(i),r=o("li",{attrs:{role:"option",id:`mention-${i}`}},R(n,void 0,i),o("span",{text:n,attrs:{dir:"auto"}}),o("span",{class:"talk-line",text:`@${i}`}));return r.addEventListener("mousedown",d=>{d.preventDefault(),this.mention(i)}),r};this.matches.replaceChildren(...e.map(t)),h(this.matches,e.length>0),this.choose(0)}choose(e){this.found.length>0&&(this.chosen=(this.chosen+e+this.found.length)%this.found.length),[...this.matches.children].forEach((i,n)=>i.setAttribute("aria-selected",String(n===this.chosen)));let t=this.found[this.chosen];t===void 0?this.input.removeAttribute("aria-activedescendant"):this.input.setAttribute("aria-activedescendant",`mention-${t}`)}mention(e){let{value:t,selectionStart:i}=this.input,n=t.slice(0,i).replace(/@[^\s@]*$/,`@${e} `);this.input.value=n+t.slice(i),this.input.setSelectionRange(n.length,n.length),this.offer([]),this.onInput()}onKey(e){if(ot(e))return;let t=this.found[this.chosen];if(t!==void 0&&this.onMatchKey(e,t))return e.preventDefault();e.key==="Escape"&&this.plain(),e.key==="ArrowUp"&&this.input.value===""&&this.changeLast(e),rt(e,$())&&(e.preventDefault(),this.submit())}onMatchKey(e,t){if(e.key==="ArrowDown")this.choose(1);else if(e.key==="ArrowUp")this.choose(-1);else if(e.key==="Enter"||e.key==="Tab")this.mention(t);else if(e.key==="Escape")this.offer([]);else return!1;return!0}changeLast(e){let t=[...this.conversation.log?.messages??[]].reverse().find(({sender:i,content:n})=>i===this.client.user&&n?.text!==void 0);t!==void 0&&(e.preventDefault(),this.change(t))}};function mi(s,e){let t=({dataTransfer:n})=>n?.types.includes("Files")===!0,i=n=>A(s,"data-dropping",n?"":void 0);s.addEventListener("dragover",n=>{t(n)&&(n.preventDefault(),i(!0))}),s.addEventListener("dragleave",({relatedTarget:n})=>{n instanceof Node&&s.contains(n)||i(!1)}),s.addEventListener("drop",n=>{i(!1),t(n)&&(n.preventDefault(),e([...n.dataTransfer?.files??[]]))}),s.addEventListener("paste",n=>{let{files:r=[],types:d=[]}=n.clipboardData??{};r.length===0||d.includes("text/plain")&&d.includes("text/html")||(n.preventDefault(),e([...r]))})}var he=class{constructor(e,t){this.upload=e;let{blob:i,voiceMs:n}=e.kept,r=n===void 0?e.kept.name:a("voiceMessage");Object.assign(this.bar,{max:Math.max(1,i.size),ariaLabel:a("sendingFile",{name:r})});let d=o("span",{},o("span",{class:"card-name",text:r,attrs:{dir:"auto"}}),this.bar,this.line),l=b("close",a("cancelFile",{name:r}),()=>t.cancel(e)),c=o("div",{class:"card"},k(n!==void 0?"mic":i.type.startsWith("image/")?"image":"file"),d,l);this.choices=o("div",{class:"choices"},this.failure,x(a("tryAgain"),"quiet",()=>t.retry(e))),this.element=o("li",{class:"said own upload"},o("div",{class:"bubble"},c),this.choices)}upload;element;bar=o("progress");line=o("span",{class:"talk-line"});failure=o("span",{class:"chat-failure",attrs:{role:"alert"}});choices;render(){let{state:e,sentBytes:t,kept:i}=this.upload,n=t>=i.blob.size?a("preparing"):a("partOf",{part:z(t),whole:z(i.blob.size)});return this.bar.value=t,h(this.bar,e.kind!=="failed"),v(this.line,{waiting:a("waiting"),sending:n,interrupted:a("interrupted"),failed:a("failed")}[e.kind]),v(this.failure,e.kind==="failed"?e.reason:""),h(this.choices,e.kind==="failed"),this.element}};var Yi="0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz#$%*+,-.:;=?@[]^_{|}~";function fi(s,e){let t=[...s].map(g=>Yi.indexOf(g)),i=(g,p)=>t.slice(g,g+p).reduce((f,w)=>f*83+w,0),[n,r]=[i(0,1)%9+1,Math.floor(i(0,1)/9)+1];if(t.includes(-1)||t.length!==4+2*n*r)return;let d=[16,8,0].map(g=>Qi(i(2,4)>>g&255)),l=(i(1,1)+1)/166,c=g=>[361,19,1].map(p=>(Math.floor(i(4+2*g,2)/p)%19-9)/9).map(p=>p*Math.abs(p)*l),u=Array.from({length:n*r},(g,p)=>p===0?d:c(p)),m=(g,p)=>Math.cos(Math.PI*g*p/e);return Uint8ClampedArray.from({length:e*e*4},(g,p)=>{let[f,w,y]=[p%4,(p>>2)%e,Math.floor((p>>2)/e)];return f===3?255:Zi(u.reduce((M,P,H)=>M+(P[f]??0)*m(w,H%n)*m(y,Math.floor(H/n)),0))})}function Qi(s){let e=s/255;return e<=.04045?e/12.92:((e+.055)/1.055)**2.4}function Zi(s){return 255*(s<=.0031308?s*12.92:1.055*s**(1/2.4)-.055)}function gi(s=0,e=0){if(s<=0||e<=0)return{width:320,height:320*9/16};let t=Math.min(1,320/Math.max(s,e)),i=n=>Math.max(44,Math.round(n*t));return{width:i(s),height:i(e)}}var en=5e7,K=12;function vi(s){let{kind:e,name:t,media:i}=s,n=tn(s);if(n===void 0&&(e!=="video"||s.link("original")===void 0))return C(s);let r=o("button",{class:"picture",attrs:{type:"button","data-kind":e,"aria-label":a(e==="video"?"playFile":"viewFile",{name:t})}}),{width:d,height:l}=gi(i.width,i.height);Object.assign(r.style,{width:`${d}px`,aspectRatio:`${d} / ${l}`}),r.addEventListener("click",()=>{import("./part-DSGKHANA.js").then(({openViewer:u})=>u(s),()=>r.replaceWith(C(s)))}),n!==void 0&&r.append(...nn(s,n,()=>e==="image"&&r.replaceWith(C(s)))),e==="video"&&r.append(o("span",{class:"picture-play"},k("play")));let c=i.animated===!0?"GIF":i.durationMs?_(i.durationMs):void 0;return c!==void 0&&r.append(o("span",{class:"picture-mark",text:c})),o("div",{},r)}function tn(s){let{width:e=0,height:t=0}=s.media,i=devicePixelRatio>1.25?["large","small"]:["small","large"],n=s.kind==="image"&&e*t<=en?["original"]:[];return[...i,...n].find(r=>s.link(r)!==void 0)}function nn(s,e,t){let i=sn(s.media.blurhash??""),n=o("img",{attrs:{alt:"",loading:"lazy",decoding:"async",draggable:"false"},on:{load:()=>i?.remove()}});return te(n,s,e,t),i===void 0?[n]:[i,n]}function sn(s){let e=fi(s,K);if(e===void 0)return;let t=o("canvas",{attrs:{width:String(K),height:String(K)}}),i=new ImageData(K,K);return i.data.set(e),t.getContext("2d")?.putImageData(i,0,0),t}var je;function _e(s){let e=o("audio",{attrs:{preload:"none"}}),t=b("play","",()=>e.paused?e.play().catch(()=>{}):e.pause()),i=o("input",{attrs:{type:"range",min:"0",step:"0.1",value:"0","aria-label":a("position")}}),n=o("span",{class:"voice-time"}),r=()=>{let l=(s.media.durationMs??0)/1e3||(Number.isFinite(e.duration)?e.duration:0),c=e.ended?0:e.currentTime;V(t,e.paused?"play":"pause"),t.title=t.ariaLabel=s.kind==="voice"?a(e.paused?"playVoice":"pauseVoice"):a(e.paused?"playFile":"pauseFile",{name:s.name}),Object.assign(i,{max:String(l),value:String(c),ariaValueText:a("partOf",{part:_(c*1e3),whole:_(l*1e3)})}),v(n,l===0&&c===0?"":_((e.paused&&c===0?l:c)*1e3))};for(let l of["play","pause","ended","timeupdate","durationchange"])e.addEventListener(l,r);e.addEventListener("play",()=>{je!==e&&je?.pause(),je=e}),i.addEventListener("input",()=>{e.currentTime=i.valueAsNumber,r()});let d=o("div",{class:"voice"},t,i,n,e);return te(e,s,"original",()=>s.kind==="voice"?d.replaceWith(C(s)):d.remove()),r(),o("div",{},d)}function wi(s,e){if(s===void 0)return;if(s.location!==void 0)return on(s.location);let t=St.of(s,e,location.origin);if(t!==void 0)return t.kind==="image"||t.kind==="video"?vi(t):t.link("original")===void 0?C(t):t.kind==="voice"?_e(t):t.mime.startsWith("audio/")?o("div",{},C(t),_e(t)):C(t)}function on({latitudeE6:s=0,longitudeE6:e=0,title:t}){let[i,n]=[s/1e6,e/1e6],r=`${i.toFixed(5)}, ${n.toFixed(5)}`,d=`https://www.openstreetmap.org/?mlat=${i}&mlon=${n}#map=15/${i}/${n}`;return Ht("place",t===void 0||t===""?r:`${t} (${r})`,d)}var ue=class{constructor(e,t,i){this.client=e;this.id=t;let n=()=>{let d=this.pinned[this.shown];d!==void 0&&(i(d.seq),this.shown=(this.shown+1)%this.pinned.length,this.render())},r=o("span",{class:"sign",attrs:{role:"img","aria-label":a("pinned")}},k("pin"));this.element=o("button",{class:"pinned",attrs:{type:"button"},on:{click:n}},r,this.line,this.count),h(this.element,!1)}client;id;element;line=o("span",{class:"talk-line"});count=o("span",{class:"talk-line"});pinned=[];shown=0;async refresh(){let{client:e,id:t}=this;if(e.conversation(t).head===0)return;let{seqs:i}=await e.ask({pinsGet:{conversation:t}}),n=await Promise.all((i??[]).map(r=>this.find(Number(r))));this.pinned=n.filter(r=>r?.content!==void 0).reverse(),this.shown=0,this.render()}async find(e){let{client:t,id:i}=this,n=t.conversation(i).log?.messages.find(l=>l.seq===e);if(n!==void 0)return n;let{messages:r}=await t.ask({pull:{conversation:i,from:String(e),limit:1}}),[d]=r??[];return d!==void 0&&Number(d.seq)===e?J(d):void 0}render(){let e=this.pinned[this.shown];h(this.element,e!==void 0),e!==void 0&&(this.line.replaceChildren(...B({who:this.client.name(e.sender),words:S(e).replace(/\s+/g," ").slice(0,200)})),v(this.count,this.pinned.length>1?a("partOf",{part:this.shown+1,whole:this.pinned.length}):""))}};var me=class{constructor(e,t,i){this.client=e;this.id=t;this.back=x(a("closeThread"),"quiet",()=>i(void 0)),this.next=x("","quiet",()=>{this.firstUnread().then(i,()=>{})}),this.element=o("div",{class:"replies-bar"},this.heading,this.next,this.back)}client;id;element;heading=o("strong",{text:a("thread")});back;next;render(e){let t=this.client.conversation(this.id).threadUnread;v(this.next,a("unreadReplies",{count:t})),h(this.heading,e!==void 0),h(this.back,e!==void 0),h(this.next,e===void 0),h(this.element,e!==void 0||t>0)}async firstUnread(){let{threads:e}=this.client,t=()=>e.list(this.id).find(({following:i,unread:n})=>i&&n>0)?.root;for(let i=!0;i&&t()===void 0;)i=await e.more(this.id);return t()}};var fe=class{element=o("li",{class:"unread-line"});after;count;constructor(e){this.after=e.read,this.count=e.unread,this.element.textContent=a("unreadCount",{count:this.count})}get isNeeded(){return this.count>0}firstOf(e){return this.isNeeded?e.find(({seq:t,sender:i,gone:n})=>t>this.after&&i!==""&&n!=="GONE_HOW_DELETED"):void 0}},ge=class{element;count=U();constructor(e){this.element=b("toEnd",a("toEnd"),e),this.element.className="round to-end",this.element.append(this.count.element),h(this.element,!1)}render(e,t,i,n){if(h(this.element,!e),e)return;let{bottom:r}=t.getBoundingClientRect(),d=0;for(let l=i.lastElementChild;l instanceof HTMLElement&&l.getBoundingClientRect().top>r&&!(Number(l.dataset.seq)<=n);l=l.previousElementSibling)l.dataset.seq!==void 0&&(d+=1);this.count.set(d),A(this.element,"aria-label",d===0?a("toEnd"):a("toEndUnread",{count:d}))}};var bi=80,rn=40,an=10,dn=240,ve=class{constructor(e,t,i,n){this.client=e;this.id=t;this.open=n;this.conversation=e.conversation(t),this.uploads=I.of(e),this.unlisten=this.uploads.on(q(()=>this.element.isConnected&&this.render())),this.unreadLine=new fe(this.conversation),this.isOpening=this.unreadLine.isNeeded&&e.ready,this.repliesBar=new me(e,t,c=>this.openThread(c));let r=c=>{this.carry(c)};this.compose=new pe(e,this.conversation,{send:(c,u)=>{this.follow(),e.send(t,c,this.inThread(u))},upload:(c,u)=>{this.follow(),this.uploads.add(t,c,this.inThread(u))},edit:({seq:c},u)=>r(e.edit(t,c,u)),fail:c=>this.fail(c)});let d=x(a("join"),"primary",()=>r(this.comeIn()));this.join.append(this.joinText,d),this.pins=new ue(e,t,c=>{this.reveal(c)});let l=o("div",{class:"log-area"},this.log,this.endButton.element);this.element=o("section",{class:"thread",attrs:{"aria-label":a("conversation"),"data-drop-hint":a("dropFiles")}},this.header(i),this.details,this.pins.element,this.repliesBar.element,l,this.failure,this.join,this.compose.element),h(this.failure,!1),this.log.addEventListener("scroll",()=>this.onScroll()),new ResizeObserver(()=>this.following&&this.log.scrollTo({top:this.log.scrollHeight})).observe(this.log),mi(this.element,c=>this.compose.element.hidden||this.compose.addFiles(c)),this.render(),this.refreshMembers(),this.entering=this.client.enter(t),e.threads.watch(t),this.carry(this.entering.then(()=>this.pins.refresh())),this.isOpening&&this.openAtUnread(),this.conversation.isMarked("unread")&&r(e.settings.mark(t,"unread",!1))}client;id;open;element;conversation;list=o("ol");log=o("div",{class:"said-log",attrs:{role:"log","aria-label":a("messages"),tabindex:"0"}},this.list);unreadLine;endButton=new ge(()=>this.toEnd());compose;name=o("h2",{attrs:{dir:"auto"}});about=o("span",{class:"talk-line",attrs:{role:"status"}});face=o("span",{class:"face"});failure=o("p",{class:"chat-failure",attrs:{role:"alert"}});drawn=new Map;media=new Map;uploadRows=new WeakMap;uploads;unlisten;details=o("div",{class:"members",attrs:{hidden:""}});closeDetails;pins;forward;join=o("div",{class:"join-group"});joinText=o("span");repliesBar;root;unfolded=0;fetching=!1;entering;asked=!1;more=!0;following=!0;isOpening=!1;actions={reply:e=>this.take(()=>this.compose.answer(e)),openThread:({seq:e})=>this.openThread(e),edit:e=>this.take(()=>this.compose.change(e)),recall:e=>{this.carry(this.client.recall(this.id,e.seq))},react:(e,t)=>{this.react(e,t)},pickReaction:e=>{this.carry(this.pickReaction(e))},report:e=>this.take(()=>{this.carry(this.report(e))}),joinCall:()=>{this.carry(Pe(this.client,()=>this.client.calls.join(this.id)).catch(ln))},forward:e=>this.take(()=>{this.carry(this.askWhereTo(e))}),pin:({seq:e,pinned:t})=>this.take(()=>{this.carry(this.client.ask({pinMessage:{conversation:this.id,seq:String(e),unpin:t}}).then(()=>this.pins.refresh()))}),hide:({seq:e})=>{this.carry(this.client.hide(this.id,e))},resend:({cmid:e})=>{this.client.resend(this.id,e)},discard:({cmid:e})=>this.client.discard(this.id,e),unfold:({seq:e})=>{this.unfolded=this.unfolded===e?0:e,this.render(),this.list.querySelector(`[data-seq="${e}"] ${this.unfolded===e?".choices button":".said-more"}`)?.focus()}};get isUntouched(){return this.root===void 0&&this.conversation.draft===""}close(){this.unlisten(),this.closeDetails?.(),this.compose.close(),this.client.settings.flush(),this.client.threads.unwatch(this.id),this.client.leave(this.id),this.element.remove()}focus(){matchMedia("(min-width: 44rem)").matches?this.compose.focus():this.log.focus({preventScroll:!0})}regroup(){this.renderHead(),this.refreshMembers(),this.carry(this.pins.refresh())}repeople(){this.render()}render(){this.renderHead(),this.repliesBar.render(this.root);let e=this.log.scrollHeight-this.log.scrollTop,t=this.firstSeq(),i=document.activeElement,n=i?.closest(".said-log [data-seq]")?.getAttribute("data-seq");ne(this.list,[...this.items(),...this.uploads.in(this.id).map(r=>this.uploadRow(r).render())]),i instanceof HTMLElement&&i!==document.activeElement&&this.log.contains(i)?i.focus({preventScroll:!0}):n&&i?.isConnected===!1&&this.refocus(n,i),this.following?this.log.scrollTop=this.log.scrollHeight:this.firstSeq()!==t&&(this.log.scrollTop=this.log.scrollHeight-e),this.markRead()}async reveal(e){this.following=!1,this.isOpening=!1;try{await this.entering;for(let i=0;i<rn&&(this.conversation.log?.low??0)>e;i+=1)await this.client.older(this.id)}catch(i){return this.fail(L(i))}this.following=!1,this.root=this.conversation.log?.messages.find(i=>i.seq===e)?.thread,this.compose.moveTo(this.root),this.render();let t=this.log.querySelector(`[data-seq="${e}"]`);if(t===null)return this.fail(a("tooFarBack"));t.scrollIntoView({block:"center"}),t.classList.add("found")}renderHead(){let{client:e,conversation:t}=this,{peer:i,group:n}=t,r=n===void 0?void 0:e.group(n),d=f=>e.name(f),l=j(t,r?.name,d),c=i===void 0?void 0:e.roster.status(i);this.renderDoor(r?.member===void 0&&r!==void 0),v(this.name,l);let u=Z(e,i);this.face.dataset.for!==`${l} ${c} ${u}`&&(this.face.dataset.for=`${l} ${c} ${u}`,this.face.replaceChildren(R(l,c,i??l,u)));let m=Y(e.writing(this.id),n!==void 0,d),g=r?.members??0,p=c===void 0?g===0?"":a("memberCount",{count:g}):Mt(c,e.roster.statusText(i??""));v(this.about,m===""?p:m)}markRead(){this.endButton.render(this.following,this.log,this.list,this.conversation.read),!(!(!this.isOpening&&this.following&&document.visibilityState==="visible")||!this.client.ready||this.conversation.log===void 0)&&(this.root===void 0?this.client.read(this.id):this.client.threads.read(this.id,this.root).catch(()=>{}))}openThread(e){this.root=e,this.compose.moveTo(e),this.unfolded=0,this.more=!0,this.toEnd(),e!==void 0&&this.older()}inThread(e){return this.root===void 0?e:{...e,thread:String(this.root)}}shown(){let{conversation:e,root:t}=this;if(t===void 0)return e.timeline();let i=e.log?.messages.find(({seq:n})=>n===t)??e.threads.get(t)?.message;return[...i===void 0?[]:[i],...e.timeline(t)]}async openAtUnread(){let{conversation:e,unreadLine:t,log:i}=this;try{await this.entering;for(let n=0;n<an&&(e.log?.low??0)>t.after+1&&await this.client.older(this.id);n+=1);}catch{}!this.isOpening||!this.element.isConnected||(this.render(),this.isOpening=!1,t.element.isConnected&&(i.scrollTop+=t.element.getBoundingClientRect().top-i.getBoundingClientRect().top-bi/2),this.onScroll())}firstSeq(){return this.list.querySelector("[data-seq]")?.dataset.seq}follow(){this.following=!0,this.isOpening=!1}toEnd(){this.follow(),this.render(),this.focus()}refocus(e,t){let i=[...this.list.querySelectorAll(`[data-seq="${e}"] button`)];(i.find(r=>r.isEqualNode(t))??i.find(r=>r.matches(".said-more")))?.focus({preventScroll:!0})}items(){let{client:e,conversation:t}=this,i=[],n=new Set,r=(p,f,w)=>{let y=this.drawn.get(p),M=y?.signature===f?y.element:w();this.drawn.set(p,{signature:f,element:M}),n.add(p),i.push(M)},d,l="",c=Date.now(),u=p=>{let f=Lt(p,c);f!==l&&(l=f,d=void 0,r(`day ${f}`,f,()=>o("li",{class:"day",text:f})))},m=this.shown(),g=this.root===void 0?this.unreadLine.firstOf(m):void 0;for(let p of m){if(p.gone==="GONE_HOW_DELETED")continue;u(p.at),p===g&&(i.push(this.unreadLine.element),d=void 0);let f={joined:Ce(d,p)&&p.content?.tip===void 0,unfolded:this.unfolded===p.seq},w=p.cmid===""?`seq ${p.seq}`:p.cmid;r(w,ei(e,t,p,f),()=>ti(e,t,p,f,this.mediaOf(w,p.content),this.actions)),d=p.content?.tip===void 0?p:void 0}for(let p of t.unsent(this.root)){u(p.at);let f=Ce(d,{sender:e.user,at:p.at});r(p.cmid,`out ${p.failure} ${f}`,()=>ii(p,f,e.name(e.user),this.mediaOf(p.cmid,p.content),this.actions)),d={sender:e.user,at:p.at}}for(let p of this.drawn.keys())n.has(p)||this.drawn.delete(p);for(let p of this.media.keys())n.has(p)||this.media.delete(p);return i}mediaOf(e,t){let i=(t?.image??t?.video??t?.voice??t?.file)?.file?.id??JSON.stringify(t??null),n=this.media.get(e),r=n?.file===i?n.element:wi(t,this.client.files);return this.media.set(e,{file:i,element:r}),r}uploadRow(e){let t=this.uploadRows.get(e)??new he(e,this.uploads);return this.uploadRows.set(e,t),t}refreshMembers(){let{group:e}=this.conversation;if(e===void 0||this.client.group(e)?.member===void 0)return;let t=i=>{this.compose.members=i.map(({user:n})=>n)};this.client.members(e).then(t,()=>{})}header(e){let t=b("back",a("allConversations"),e);t.classList.add("narrow-only");let i=d=>{this.carry(Pe(this.client,()=>this.client.calls.start(this.id,d)))},n=[b("phone",a("call"),()=>i(!1)),b("camera",a("videoCall"),()=>i(!0))],r=b("people",a(this.conversation.group===void 0?"about":"members"),()=>{h(this.details,this.details.hidden),r.setAttribute("aria-expanded",String(!this.details.hidden)),this.carry(this.loadDetails(e))});return r.setAttribute("aria-expanded","false"),o("header",{class:"thread-head"},t,this.face,o("div",{class:"person"},this.name,this.about),...n,r)}async pickReaction(e){let{pickEmoji:t}=await T(import("./part-DNZSKGC4.js"));t(i=>{this.react(e,i)})}async report(e){let{openReport:t}=await T(import("./part-R5PLSCYV.js"));t({client:this.client,conversation:this.id,message:e})}async askWhereTo(e){let{ForwardView:t}=await import("./part-AI3WNGWF.js");this.forward??=new t(this.client,this.open),this.details.after(this.forward.element),this.forward.open(e)}async loadDetails(e){let{showDetails:t}=await T(import("./part-VEF4ISHQ.js"));this.element.isConnected&&(this.closeDetails??=t(this.details,{client:this.client,conversation:this.conversation,leave:e}))}renderDoor(e){if(h(this.join,e),h(this.compose.element,!e),!e)return;let{group:t=""}=this.conversation,i=this.client.group(t)?.rules?.join??"JOIN_RULE_FREE",n=a(i==="JOIN_RULE_CLOSED"?"groupClosed":i==="JOIN_RULE_APPROVAL"?"groupNeedsApproval":"groupOpen");this.asked||v(this.joinText,n)}async comeIn(){let{group:e=""}=this.conversation,{accepted:t}=await this.client.ask({groupJoin:{group:e}});this.asked=t!==!0,this.asked?v(this.joinText,a("joinAsked")):await this.client.enter(this.id)}take(e){this.unfolded=0,this.render(),e()}async react(e,t){this.unfolded=0;let{ownReactions:i}=this.shown().find(({seq:n})=>n===e.seq)??e;await this.carry(this.client.react(this.id,e.seq,t,i.includes(t))),this.render()}onScroll(){this.isOpening||(this.following=this.log.scrollHeight-this.log.scrollTop-this.log.clientHeight<bi,this.markRead(),this.log.scrollTop<dn&&this.more&&!this.fetching&&this.conversation.log!==void 0&&this.older())}async older(){this.fetching=!0;let e=this.root===void 0?this.client.older(this.id):this.client.threads.older(this.id,this.root);await this.carry(e.then(t=>{this.more=t})),this.fetching=!1}async carry(e){try{await e}catch(t){this.fail(L(t))}}fail(e){v(this.failure,e),h(this.failure,e!=="")}};function ln(s){throw s.code===1013?new Error(a("callIsOver")):s}var cn=2,yi=class{element=o("div",{class:"messages-page"});style=o("style",{text:Rt+Bt+It});desk;constructor(){this.begin()}route(){this.desk?.route()}close(){this.desk?.close(),this.element.remove()}begin(e){this.desk?.close(),this.desk=void 0;let t=O();if(t!==void 0)return this.show(t);document.title=ye(),this.element.replaceChildren(this.style,Wt(qt,i=>this.show(i),e))}show(e){this.desk=new We(e.user,t=>this.begin(t)),this.element.replaceChildren(this.style,this.desk.element)}},We=class{constructor(e,t){this.gone=t;let i=new vt(E(),e);this.client=new gt({host:G(),url:E().replace(/^http/,"ws"),user:e,tokens:jt(e),store:i,shareTabs:!0}),this.list=new se(this.client,N),this.notifier=new re(this.client,new oe(this.client.rest),q(()=>this.renderNotifications()),p=>{p!==""&&N(p)});let n=x(a("turnOn"),"quiet",()=>{this.notifier.turnOn()}),r=b("close",a("noNotifications"),()=>{this.notifier.turnOff()});this.offer=o("div",{class:"offer"},o("span",{text:a("notifyOffer")}),n,r);let d=(p,f)=>{N(p),this.sought={id:p,seq:f},this.route()};this.search=new ae(this.client,d,()=>this.renderLists()),this.sides={chats:this.tabButton("chats",a("chats"),this.unread.element),people:this.tabButton("people",a("people"),this.asking.element),me:this.tabButton("me",a("me"))},this.noticeButton=x("","quiet",()=>{this.client.start(),this.client.hurry()}),this.notice.append(this.noticeText,this.noticeButton);let l=b("out",a("logOut"),()=>{let p=this.unsentCount();p>0&&!confirm(a("logOutUnsent",{count:p}))||(F.replace(Me),this.logOut())}),c=o("a",{class:"quiet small",text:a("calls"),attrs:{href:"#"}}),u=o("nav",{class:"tabs"},this.sides.chats,this.sides.people,this.sides.me),m=o("header",{class:"desk-head"},X(),this.who,this.newButton,c,l),g=o("div",{class:"desk-side"},m,u,this.failure,this.search.element,this.list.element,this.people,this.me,this.offer);this.place.append(this.hint),this.element=o("main",{class:"desk"},o("h1",{class:"hidden",text:a("messages")}),this.ringing,this.skip,this.notice,g,this.place),this.listen(),I.of(this.client),Ot(this.client),this.client.start(),this.renderAll()}gone;element;client;list;people=o("div",{class:"pane people-pane"});search;me=o("div",{class:"pane people-pane"});notifier;offer;ringing=o("div",{class:"ringing-place"});failure=o("p",{class:"chat-failure",attrs:{role:"alert",hidden:""}});newButton=x(a("new"),"primary",()=>this.openNew());skip=o("button",{class:"primary skip",text:a("skipToMessage"),attrs:{type:"button"},on:{click:()=>this.thread?.focus()}});who=o("span",{class:"who",attrs:{dir:"auto"}});notice=o("div",{class:"notice",attrs:{role:"status"}});noticeText=o("span");noticeButton;place=o("div",{class:"desk-thread"});hint=o("p",{class:"empty",text:a("chooseConversation")});unread=U();asking=U();sides;endings=[];thread;tab="chats";account;closePeople;closeRinging;invitation;isClosed=!1;isLoggingOut=!1;wasReady=!1;sought;close(){this.isClosed=!0;for(let e of this.endings)e();this.closePeople?.(),this.closeRinging?.(),this.account?.close(),this.thread?.close(),this.notifier.close(),this.client.close()}route(){this.followInvitation();let e=Jt(this.client.user,et(location.hash)),i=this.client.ready||(this.client.conversations.get(e??"")?.head??0)>0?e:void 0;if(A(this.element,"data-open",i===void 0?void 0:""),i!==void 0&&i===this.thread?.id)return this.reveal();if(i===this.thread?.id)return;let n=this.thread?.id;this.thread?.close(),this.thread=i===void 0?void 0:new ve(this.client,i,()=>nt(F),N),this.place.replaceChildren(this.thread?.element??this.hint),this.thread?.focus(),this.reveal(),this.renderLists(),i===void 0&&this.focusList(n)}focusList(e){document.activeElement===document.body&&!this.list.focus(e)&&this.newButton.focus()}unsentCount(){return[...this.client.conversations.values()].reduce((e,{outgoing:t})=>e+t.length,0)}onLoginEnded(){let e=this.unsentCount();this.logOut({title:a("loginEnded"),advice:e>0?a("unsentErased",{count:e}):""})}logOut(e){this.isLoggingOut||(this.isLoggingOut=!0,this.notifier.stop(),Nt(this.client.user).then(()=>this.gone(e)),this.client.erase().catch(()=>{}))}reveal(){if(this.sought===void 0||this.sought.id!==this.thread?.id)return;let{seq:e}=this.sought;this.sought=void 0,this.thread.reveal(e)}listen(){let e=q(()=>this.renderLists()),t=q(()=>this.thread?.render()),i=q(()=>this.thread?.repeople()),{client:n}=this;this.endings.push(n.on("state",()=>this.renderState()),n.on("conversations",e),n.on("calls",()=>this.onCall()),n.on("people",()=>{e(),i()}),n.on("presence",()=>{e(),this.thread?.renderHead()}),n.on("typing",m=>{e(),m===this.thread?.id&&this.thread.renderHead()}),n.on("messages",m=>{m===this.thread?.id&&t()}),n.on("group",m=>{this.thread?.id===`g:${m}`&&this.thread.regroup()}));let r=()=>{this.thread?.markRead(),document.visibilityState==="hidden"?n.settings.flush():n.resume()},d=()=>n.hurry(),l=()=>{O()?.user!==n.user&&this.onLoginEnded()},c=m=>{[...n.conversations.values()].some(({outgoing:p})=>p.some(({failure:f})=>f===void 0))&&n.storeFailure!==void 0&&m.preventDefault()},u=m=>{m.key!=="k"||!(m.ctrlKey||m.metaKey)||document.querySelector("dialog[open]")!==null||(m.preventDefault(),this.openNew())};document.addEventListener("keydown",u),document.addEventListener("visibilitychange",r),window.addEventListener("online",d),window.addEventListener("storage",l),window.addEventListener("beforeunload",c),this.endings.push(()=>document.removeEventListener("visibilitychange",r),()=>document.removeEventListener("keydown",u),()=>window.removeEventListener("online",d),()=>window.removeEventListener("storage",l),()=>window.removeEventListener("beforeunload",c))}renderAll(){this.renderLists(),this.renderState()}renderState(){let{state:e,ready:t}=this.client;if(this.isLoggingOut)return;if(e.kind==="ended"&&(e.reason==="loggedOut"||e.reason==="disabled"))return this.onLoginEnded();let i=pn(e,t);v(this.noticeText,i),h(this.notice,i!==""),v(this.noticeButton,e.kind==="ended"?a("useHere"):a("tryNow")),h(this.noticeButton,e.kind==="ended"||xi(e)),t&&!this.wasReady&&this.thread?.isUntouched===!0&&this.client.conversation(this.thread.id).unread>0&&(this.thread.close(),this.thread=void 0),this.route(),t&&!this.wasReady&&(Gt(),this.renderLists(),this.focusList()),this.wasReady=t}renderLists(){let{client:e}=this;this.list.render(this.thread?.id),h(this.skip,this.thread!==void 0),this.renderNotifications(),v(this.who,e.name(e.user)),h(this.me,this.tab==="me"),h(this.search.element,this.tab==="chats"),h(this.list.element,this.tab==="chats"&&!this.search.active),h(this.people,this.tab==="people");for(let[i,n]of Object.entries(this.sides))A(n,"aria-pressed",String(i===this.tab));let t=e.unread();this.unread.set(t),this.asking.set(e.roster.incoming.size),document.title=`${t>0?`(${t}) `:""}${a("messages")} \xB7 ${ye()}`}renderNotifications(){h(this.offer,this.tab==="chats"&&this.client.conversations.size>0&&this.notifier.state==="unasked"),this.account?.renderNotifications()}tabButton(e,t,i){return o("button",{class:"tab",attrs:{type:"button"},on:{click:()=>{this.tab=e,e==="people"&&this.load(import("./part-KJPUKQ2R.js"),({showPeople:r})=>this.closePeople??=r(this.people,this.client,N)),e==="me"&&this.load(import("./part-IILFHP7P.js"),({AccountPage:r})=>(this.account??=new r(this.me,this.client,this.notifier)).refresh()),this.renderLists()}}},o("span",{text:t}),i)}openNew(){this.load(import("./part-HJJJSQZO.js"),({openNewChat:e})=>e(this.client,N))}followInvitation(){let e=Te(location.hash);if(e===this.invitation||!this.client.ready||(this.invitation=e,e===void 0))return;let t=i=>Te(location.hash)===e&&F.replace(i===void 0?Me:tt(i));this.load(import("./part-PDXBWBAF.js"),({openInvitation:i})=>i(this.client,e,t))}onCall(){this.client.calls.ringing().length!==0&&this.load(import("./part-6AWWSOJX.js"),({showRinging:e})=>this.closeRinging??=e(this.ringing,this.client,N))}load(e,t){h(this.failure,!1);let i=n=>{v(this.failure,L(n)),h(this.failure,!0)};T(e).then(n=>this.isClosed||t(n),i)}};function N(s){it(F,s)}function xi(s){return s.kind==="connecting"&&s.tries>=cn}function pn(s,e){switch(s.kind){case"idle":case"suspended":return"";case"connecting":return xi(s)?a("connectingLong"):s.tries===0&&!e?"":a("connecting");case"online":return"";case"ended":return s.reason==="replaced"?a("openElsewhere"):a("connectionEnded")}}export{yi as MessagesView};
