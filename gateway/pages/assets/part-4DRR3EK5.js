import{a as Z,c as j,d as b,e as S}from"./part-2HOVOHXM.js";import{a as d}from"./part-CBE2FVUG.js";import{a as s,b as K}from"./part-PMMFSHHI.js";import{c as W,d as w}from"./part-YRFN7TD5.js";import{a as G,b as U,c as M,d as V}from"./part-V5273XNH.js";import{b as J,c as q,d as z,e as $}from"./part-DGRQGM3H.js";import{a as Q}from"./part-NOPIZUOC.js";import{c as Y,d as T}from"./part-UUFHYQKS.js";import{a as m}from"./part-HYPTQDHY.js";import{b as B,d as o}from"./part-O54SZHGL.js";import"./part-4NI57TXM.js";import{c as F}from"./part-BYHADL6A.js";import{a as c,b as P,d as x}from"./part-OCTPFBOR.js";import{a as I}from"./part-MAPWR3MI.js";import{g as h,j as N}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var ee=`/* The parts of a meeting that load after the call has begun. */

.recording-mark {
  display: inline-flex;
  align-items: center;
  gap: 5px;
  flex: none;
  padding-inline: 6px;
  font-size: 0.88rem;
  font-weight: 650;
}

.recording-mark .icon {
  color: var(--danger);
  stroke-width: 2.6;
}

.host-actions {
  display: flex;
  flex-wrap: wrap;
  gap: 8px;
  padding: 4px 14px 10px;
}

.host-actions .quiet {
  min-height: 38px;
  padding: 4px 14px;
  font-size: 0.9rem;
}

/* Its height is fixed, so that the tiles stay where they are; the oldest words leave at the top. */
.call-captions {
  display: flex;
  flex-direction: column;
  justify-content: flex-end;
  width: min(100%, 56rem);
  height: calc(3lh + 16px);
  padding-inline: 16px;
  overflow: clip;
  border: solid transparent;
  border-width: 8px 0;
  border-radius: var(--radius);
  background: var(--surface);
  font-size: 1.1rem;
}

.caption-name {
  color: var(--accent);
  font-weight: 650;
}

.tile[data-source="screen"] video {
  touch-action: none;
}

.tile.zoomed video {
  cursor: grab;
}

.tile-zoom {
  position: absolute;
  inset-inline-end: 8px;
  bottom: 8px;
  display: flex;
  border-radius: 999px;
  background: rgb(16 19 21 / 80%);
  color: #fff;
  font-size: 0.82rem;
  font-variant-numeric: tabular-nums;
}

.tile-zoom button {
  display: grid;
  place-items: center;
  min-width: 36px;
  height: 34px;
  padding: 0;
  border: 0;
  border-radius: inherit;
  background: none;
}

.tile.small .tile-zoom {
  display: none;
}

.key-list div {
  display: flex;
  justify-content: space-between;
  padding-block: 4px;
}

.key-list kbd {
  display: inline-block;
  min-width: 28px;
  padding-inline: 7px;
  border: 1px solid var(--field-line);
  border-radius: 6px;
  font: inherit;
  text-align: center;
}

.call-menu {
  position: fixed;
  z-index: 20;
  display: grid;
  width: max-content;
  min-width: 200px;
  max-width: min(360px, calc(100vw - 16px));
  padding: 6px;
  overflow-y: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius);
  background: var(--surface);
  box-shadow: var(--shadow);
}

.call-menu button {
  display: flex;
  align-items: center;
  gap: 12px;
  min-height: 42px;
  padding: 4px 12px;
  border: 0;
  border-radius: 9px;
  background: none;
  text-align: start;
  outline-offset: -3px;
}

.call-menu button:hover {
  background: var(--raised);
}

.call-menu span {
  flex: 1;
}

.call-menu .danger .icon {
  color: var(--danger);
}

.call-menu.row {
  grid-auto-flow: column;
  font-size: 1.6rem;
}

.call-menu.row button {
  padding-inline: 8px;
}

.people-scroll {
  flex: 1;
  overflow-y: auto;
}

.people-list {
  padding-inline: 8px 0;
}

.people-list li {
  display: flex;
  align-items: center;
  gap: 9px;
  min-height: 48px;
  padding-inline: 10px 8px;
}

.mark.barred {
  color: var(--danger);
}

.people .bars {
  --bar-colour: var(--good);
}

.people .bars[data-lit="2"] {
  --bar-colour: var(--warning);
}

.people .bars[data-lit="1"],
.people .bars[data-quality="lost"] {
  --bar-colour: var(--danger);
}

.people > .quiet {
  margin: 10px 14px 14px;
}

.call-reactions {
  position: absolute;
  inset: 0;
  z-index: 3;
  overflow: hidden;
  pointer-events: none;
}

.call-reaction {
  position: absolute;
  inset-inline-start: calc(2% + var(--place) * 50%);
  bottom: 48px;
  display: grid;
  justify-items: center;
  font-size: 2.4rem;
}

.call-reaction bdi {
  max-width: 9rem;
  padding: 1px 9px;
  overflow: hidden;
  border-radius: 999px;
  background: var(--text);
  color: var(--bg);
  font-size: 0.8rem;
  text-overflow: ellipsis;
  white-space: nowrap;
}

@media (prefers-reduced-motion: no-preference) {
  .call-reaction {
    animation: float-up 3s ease-out both;
  }
}

@keyframes float-up {
  75% {
    opacity: 1;
  }

  to {
    opacity: 0;
    transform: translateY(-45vh);
  }
}

.stats {
  overflow-y: auto;
  padding: 0 18px 16px;
  font-size: 0.86rem;
  font-variant-numeric: tabular-nums;
}

.stats h3 {
  margin-top: 14px;
  font-size: 0.84rem;
  color: var(--muted);
}

.stats .empty {
  padding: 6px 0;
}

.stats li {
  display: grid;
  padding: 7px 0;
  border-bottom: 1px solid var(--line);
}

.stats li span:last-child {
  color: var(--muted);
}

.question {
  display: grid;
  gap: 16px;
}
`;var te={messages:"Messages",message:"Message",placeholder:"Message to everybody",send:"Send",you:"You",emptyUnkept:"No messages yet. They go to everybody who is here now, and are kept nowhere.",emptyKept:"No messages yet. They go to everybody here; who comes later sees the newest of them.",notSent:"The message was not sent. Try again."};var p=N(te,{de:()=>import("./part-UXRQ6KMI.js"),es:()=>import("./part-ZIA3T6O3.js"),zh:()=>import("./part-VH7XH6CA.js"),ar:()=>import("./part-AITMX3E7.js")});var le=60,A=class{element;send=()=>Promise.reject(new Error("there is no connection"));log=c("div",{class:"chat-log",attrs:{role:"log","aria-live":"polite","aria-label":p("messages"),tabindex:"0"}});empty=c("p",{class:"empty",text:p("emptyUnkept")});input;failure=c("p",{class:"chat-failure",attrs:{role:"alert"}});shown=[];constructor(){this.input=c("textarea",{attrs:{rows:"1",placeholder:p("placeholder"),"aria-label":p("message"),maxlength:String(2e3),enterkeyhint:T()?"enter":"send",dir:"auto"},on:{input:()=>this.grow(),keydown:i=>this.onKey(i)}});let t=c("button",{class:"primary square",attrs:{type:"submit","aria-label":p("send"),title:p("send")}});F(t,"send");let n=c("form",{class:"chat-form"},this.input,t);n.addEventListener("submit",i=>{i.preventDefault(),this.submit()}),this.failure.hidden=!0,this.element=c("div",{class:"chat"},this.empty,this.log,this.failure,n)}add(t){let n=t.local||this.log.scrollHeight-this.log.scrollTop-this.log.clientHeight<le;for(this.insert(t,this.shown.length);this.shown.length>500;)this.shown.shift()?.element.remove();n&&this.scrollToEnd()}addEarlier(t){P(this.empty,p("emptyKept"));for(let n of t)this.insert(n,q(this.shown.map(i=>i.message),n));this.scrollToEnd()}opened(){this.scrollToEnd(),this.input.focus()}insert(t,n){let i=ce(t);this.log.insertBefore(i.element,this.shown[n]?.element??null),this.shown.splice(n,0,i);for(let a of[n,n+1]){let r=this.shown[a];r?.head.classList.toggle("hidden",J(this.shown[a-1]?.message,r.message))}x(this.empty,!1)}scrollToEnd(){this.log.scrollTop=this.log.scrollHeight}onKey(t){Y(t,T())&&(t.preventDefault(),this.submit())}async submit(){let t=$(this.input.value);if(t!==void 0){this.input.value="",this.grow();try{await this.send(t),x(this.failure,!1)}catch{this.input.value===""&&(this.input.value=t),P(this.failure,p("notSent")),x(this.failure,!0)}this.grow()}}grow(){this.input.style.height="auto",this.input.style.height=`${Math.min(this.input.scrollHeight+2,120)}px`}};function ce(e){let t=new Date(e.sentAt),n=c("time",{text:ue(t),attrs:{datetime:t.toISOString()}}),i=c("div",{class:"chat-head"},c("span",{class:"chat-name",text:e.local?p("you"):e.name,attrs:{dir:"auto"}}),n),a=c("p",{class:"chat-text",attrs:{dir:"auto"}},...z(e.text).map(({text:l,href:u})=>u===void 0?document.createTextNode(l):de(l,u))),r=c("article",{class:e.local?"own":""},i,a);return r.style.setProperty("--hue",String(M(e.identity))),{message:e,element:r,head:i}}function de(e,t){return c("a",{text:e,attrs:{href:t,target:"_blank",rel:"noopener noreferrer nofollow"}})}function ue(e){return e.toLocaleTimeString(h(),{hour:"numeric",minute:"2-digit"})}var pe=1e3,me=["camera","microphone","screen_share","screen_share_audio","audio","video"];function fe({collect:e}){let[t,n]=Z();return j(()=>{let i=()=>{e().then(n)};i();let a=setInterval(i,pe);return()=>clearInterval(a)},[e]),o("div",{class:"stats",tabIndex:0,children:[o("p",{class:"stats-path",children:ge(t?.path)}),o(ne,{title:d("received"),rows:t?.received??[]}),o(ne,{title:d("sent"),rows:t?.sent??[]})]})}function ne({title:e,rows:t}){return o("section",{children:[o("h3",{children:e}),t.length===0&&o("p",{class:"empty",children:d("nothing")}),o("ul",{children:t.map(n=>o("li",{children:[o("strong",{children:[o("bdi",{children:n.who})," \xB7 ",he(n.what)," ",n.figures.rid]}),o(L,{facts:be(n)}),o(L,{facts:ye(n)})]},n.key))})]})}function L({facts:e}){let t=e.filter(n=>n!==void 0);return o("span",{children:t.flatMap((n,i)=>[i>0&&" \xB7 ",o("bdi",{children:n})])})}function he(e){let t=me.find(n=>n===e);return t===void 0?e:d(`source_${t}`)}function ge(e){return e===void 0?d("noPath"):o(L,{facts:[d("path"),e.protocol?.toUpperCase(),e.candidates,oe(e.roundTrip)]})}function be({video:e,figures:t}){let{kilobits:n,size:i,fps:a,loss:r}=t,l=i===void 0||a===void 0?i:`${i} @ ${Math.round(a)}`;return[n===void 0?"\u2026":ve(n),e?l:void 0,d("loss",{percent:r===void 0?"\u2013":C(r,1)})]}function ye({figures:e}){let{codec:t,jitter:n,roundTrip:i,limited:a}=e,r=n===void 0?void 0:d("jitter",{ms:Math.round(n)}),l=a==="cpu"||a==="bandwidth"?a:"other";return[t,r,oe(i),a===void 0?void 0:d(`limited_${l}`)]}function oe(e){return e===void 0?void 0:d("roundTrip",{ms:Math.round(e)})}function ve(e){return e>=1e3?`${C(e/1e3,2)} Mbit/s`:`${C(e,0)} kbit/s`}function C(e,t){return e.toLocaleString(h(),{minimumFractionDigits:t,maximumFractionDigits:t})}function xe({title:e,content:t,closed:n}){let i=S(null),a=()=>i.current?.close();return b(()=>{let r=i.current;return r?.showModal(),r?.addEventListener("pointerdown",({target:l,offsetX:u,offsetY:g})=>{let E=u>=0&&g>=0&&u<r.offsetWidth&&g<r.offsetHeight;l===r&&!E&&a()}),a},[]),o("dialog",{ref:i,class:"settings","aria-label":e,onClose:n,children:[o("header",{children:[o("h2",{children:e}),o("button",{type:"button",class:"plain","aria-label":I("close"),title:I("close"),onClick:a,children:o(m,{name:"close"})})]}),t(a)]})}var y=8,we={ArrowDown:1,ArrowUp:-1,ArrowRight:1,ArrowLeft:-1};function Me({menu:e,close:t,choose:n}){let i=S(null);b(()=>{i.current!==null&&Ee(i.current,e.button)}),b(()=>{i.current?.querySelector("button")?.focus(),e.button.setAttribute("aria-expanded","true");let r=({target:l})=>{l instanceof Node&&!i.current?.contains(l)&&!e.button.contains(l)&&t()};return document.addEventListener("pointerdown",r),()=>{document.removeEventListener("pointerdown",r),e.button.setAttribute("aria-expanded","false")}},[e]);let a=r=>{if(r.stopPropagation(),r.key==="Escape"||r.key==="Tab")return t();let l=[...i.current?.querySelectorAll("button")??[]],u=ke(r.key,l.indexOf(r.target),e.row===!0&&document.dir==="rtl");u!==void 0&&(r.preventDefault(),l.at(u%l.length)?.focus())};return o("div",{ref:i,class:e.row?"call-menu row":"call-menu",role:"menu",tabIndex:0,"aria-label":e.label,onKeyDown:a,children:e.items().map(r=>o(Se,{item:r,choose:n}))})}function Se({item:e,choose:t}){let n=e.checked===void 0?{role:"menuitem"}:{role:e.radio?"menuitemradio":"menuitemcheckbox","aria-checked":e.checked};return o("button",{type:"button",tabIndex:-1,class:e.danger?"danger":void 0,"aria-keyshortcuts":e.key,onClick:()=>t(e),...n,children:[e.icon!==void 0&&o(m,{name:e.icon}),o("span",{children:e.label}),e.checked===!0&&o(m,{name:"check"})]})}function ke(e,t,n){if(e==="Home")return 0;if(e==="End")return-1;let i=we[e];return i===void 0?void 0:t+(n?-i:i)}function Ee(e,t){if(t.offsetWidth===0)return;let n=t.getBoundingClientRect(),i=n.top>innerHeight-n.bottom;e.style.maxHeight=`${(i?n.top:innerHeight-n.bottom)-2*y}px`,e.style.top=`${i?n.top-e.offsetHeight-y:n.bottom+y}px`;let a=n.left+(n.width-e.offsetWidth)/2;e.style.left=`${Math.max(y,Math.min(a,innerWidth-e.offsetWidth-y))}px`}var D=["\u{1F44D}","\u{1F44F}","\u2764\uFE0F","\u{1F602}","\u{1F62E}","\u{1F389}"],Pe=3e3,Ie=24,Te=4,H=class{element=c("div",{class:"call-reactions",attrs:{"aria-hidden":"true"}});spoken=c("p",{class:"hidden",attrs:{role:"status"}});show(t,n){let i=[...this.element.children],a=i.filter(l=>l.lastChild?.textContent===n);if(!D.includes(t)||i.length>=Ie||a.length>=Te)return;i.length===0&&(this.spoken.textContent=`${n} ${t}`);let r=c("p",{class:"call-reaction"},c("span",{text:t}),c("bdi",{text:n}));r.style.setProperty("--place",String(Math.random())),this.element.append(r),setTimeout(()=>r.remove(),Pe)}};var Ae="enterpictureinpicture";async function k(){document.fullscreenElement?await document.exitFullscreen():document.fullscreenEnabled&&await document.documentElement.requestFullscreen()}var O=class{constructor(t){this.front=t;document.addEventListener("visibilitychange",this.onVisibility),ie(()=>{this.isOpen||(this.isAutomatic=!0,this.front()?.requestPictureInPicture().catch(()=>{}))})}front;isAutomatic=!1;isMoving=!1;onVisibility=()=>{!document.hidden&&this.isAutomatic&&this.leave()};get isOpen(){return!!document.pictureInPictureElement}get isPossible(){return document.pictureInPictureEnabled&&(this.isOpen||this.front()!==void 0)}async toggle(){this.isAutomatic=!1,this.isOpen?this.leave():await this.front()?.requestPictureInPicture()}follow(){let t=this.isOpen&&!this.isMoving?this.front():void 0;if(t===void 0||t===document.pictureInPictureElement)return;this.isMoving=!0;let n=()=>this.isMoving=!1;t.requestPictureInPicture().then(n,n)}close(){document.removeEventListener("visibilitychange",this.onVisibility),ie(null),this.leave()}leave(){this.isAutomatic=!1,this.isOpen&&document.exitPictureInPicture().catch(()=>{})}};function ie(e){try{navigator.mediaSession.setActionHandler(Ae,e)}catch{}}var Le="(max-width: 44rem)";function Ce(e,t){switch(e){case"microphone":return[...R("audioinput",t),...w()?R("audiooutput",t):[],X(t)];case"camera":return[...R("videoinput",t),X(t)];case"react":return D.map(n=>({label:n,run:()=>t.actions.react(n)}));case"layout":return K.map(n=>({label:s(`layout_${n}`),radio:!0,checked:n===t.grid.arrangement,run:()=>t.grid.arrange(n)}));case"more":return De(t)}}function He(e,{model:t,devices:n,actions:i,features:a,grid:r}){let l=t.tiles.find(f=>f.key===e),u=t.people.find(({identity:f})=>f===l?.identity);if(l===void 0||u===void 0)return[];let g=r.isPinned(e),E=()=>(g||r.togglePin(e),k());return[{label:s(g?"unpin":"pin"),icon:"pin",run:()=>r.togglePin(e)},!!document.fullscreenEnabled&&!document.fullscreenElement&&{label:s("fullScreen"),icon:"full",run:E},V(l,n.videoinput.length)&&{label:s("switchCamera"),icon:"flip",run:i.flipCamera},...a.flatMap(f=>f.personMenu?.(u)??[])].filter(f=>f!==!1)}function De(e){let{model:t,actions:n,smallWindow:i}=e,a=matchMedia(Le).matches;return[a&&t.may.react&&{label:s("react"),icon:"smile",key:"R",run:()=>e.openMenu("react")},a&&t.may.screen&&W()&&{label:s(t.sharing?"stopSharing":"share"),icon:"screen",key:"S",run:n.toggleScreen},{label:s("layout"),icon:"grid",run:()=>e.openMenu("layout")},!!document.fullscreenEnabled&&{label:s("fullScreen"),icon:"full",key:"F",checked:!!document.fullscreenElement,run:k},!!i.isPossible&&{label:s("pictureInPicture"),icon:"inset",checked:i.isOpen,run:()=>i.toggle()},...e.features.flatMap(l=>l.more?.()??[]),X(e),{label:s("stats"),icon:"stats",run:()=>e.openPanel("stats")},!a&&{label:s("keys"),icon:"keyboard",key:"?",run:()=>e.openDialog("keys")}].filter(l=>l!==!1)}function R(e,{devices:t,actions:n}){let i={audioinput:"mic",audiooutput:"sound",videoinput:"camera"}[e],a=t[e].find(({id:r})=>r===n.activeDevice(e))??t[e][0];return t[e].map(({id:r,label:l})=>({label:l,icon:i,radio:!0,checked:r===a?.id,run:()=>n.chooseDevice(e,r)}))}function X(e){return{label:s("settings"),icon:"settings",run:()=>e.openDialog("settings")}}function Oe({people:e,children:t,openMenu:n}){let i=e.length+1,a=[...e].sort((r,l)=>(r.hand??i)-(l.hand??i));return o("div",{class:"people-scroll",children:[t,o("ul",{class:"people-list","aria-label":s("participants"),children:a.map(r=>o(Re,{person:r,openMenu:n},r.identity))})]})}function Re({person:e,openMenu:t}){let{name:n,hand:i,quality:a}=e;return o("li",{class:e.speaking?"speaking":void 0,style:{"--hue":String(M(e.identity))},children:[o("span",{class:"person-avatar","aria-hidden":"true",children:U(n)}),o("span",{class:"person-name",dir:"auto",title:n,children:e.local?s("nameYou",{name:n}):n}),i!==void 0&&o("span",{class:"hand",role:"img","aria-label":s("handPlace",{place:i}),children:[o(m,{name:"hand"}),i.toLocaleString(h())]}),e.sharing&&o(v,{look:"on",icon:"screen",label:s("sharesScreen")}),!e.cameraOn&&o(v,{look:"off",icon:"cameraOff",label:s("cameraIsOff")}),o(Xe,{person:e}),o("span",{class:"bars",role:"img","data-lit":G[a],"data-quality":a,"aria-label":s(`quality_${a}`),title:s(`quality_${a}`),children:[o("i",{}),o("i",{}),o("i",{})]}),o("button",{type:"button",class:"plain","aria-haspopup":"menu","aria-label":s("optionsFor",{name:n}),onClick:({currentTarget:r})=>t(e,r),children:o(m,{name:"more"})})]})}function Xe({person:e}){return e.maySpeak?e.microphoneOn?o(v,{look:"on",icon:"mic",label:s("microphoneIsOn")}):o(v,{look:"off",icon:"micOff",label:s("microphoneIsOff")}):o(v,{look:"barred",icon:"micOff",label:s("mayNotSpeak")})}function v({look:e,icon:t,label:n}){return o("span",{class:`mark ${e}`,role:"img","aria-label":n,title:n,children:o(m,{name:t})})}function _e(e){return o(B,{children:[o(_,{...e,kind:"videoinput",label:s("camera")}),o(_,{...e,kind:"audioinput",label:s("microphone")}),w()&&o(_,{...e,kind:"audiooutput",label:d("speaker")})]})}function _({devices:e,actions:t,kind:n,label:i}){let a=e[n],r=t.activeDevice(n);return o("label",{class:"field",children:[o("span",{class:"label",children:i}),o("select",{disabled:a.length===0,onChange:({currentTarget:l})=>t.chooseDevice(n,l.value),children:[a.length===0&&o("option",{children:d("systemDefault")}),a.map(({id:l,label:u})=>o("option",{value:l,selected:l===r,children:u},l))]})]})}function Ne(){let e=[["M",s("microphone")],[d("space"),d("holdToSpeak")],["V",s("camera")],["S",s("share")],["H",s("raiseHand")],["R",s("react")],["C",s("chat")],["P",s("people")],["F",s("fullScreen")],["Esc",s("closePanel")],["?",s("keys")]];return o("dl",{class:"key-list",children:e.map(([t,n])=>o("div",{children:[o("dt",{children:n}),o("dd",{children:o("kbd",{children:t})})]},t))})}Q(ee);export{A as ChatView,xe as Dialog,Ne as KeyList,Me as Menu,Oe as People,H as Reactions,_e as Settings,O as SmallWindow,fe as StatsPanel,Ce as menuItems,He as tileItems,k as toggleFullScreen};
