import{a as Y}from"./part-QBWJXC2P.js";import{a as j,b as ee,c as ae}from"./part-RXPCJSUG.js";import"./part-XL73J7JH.js";import{a as Q,c as Z,d as y,e as k}from"./part-2HOVOHXM.js";import{a as d}from"./part-RDHMWXNM.js";import{a}from"./part-4VPPVVEK.js";import{c as $,d as M}from"./part-YRFN7TD5.js";import{a as W,b as K,c as S,d as U}from"./part-V5273XNH.js";import{b as J,c as q,d as z}from"./part-FCIRS5PW.js";import{a as G}from"./part-NOPIZUOC.js";import{c as V,d as A}from"./part-UUFHYQKS.js";import{a as h}from"./part-HYPTQDHY.js";import{b as B,d as o}from"./part-O54SZHGL.js";import"./part-4NI57TXM.js";import{c as I}from"./part-BYHADL6A.js";import{a as c,b as v,d as m}from"./part-OCTPFBOR.js";import{a as T}from"./part-MAPWR3MI.js";import{g,j as F}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var te=`/* The parts of a meeting that load after the call has begun. */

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
`;var ne={messages:"Messages",message:"Message",placeholder:"Message to everybody",tooLong:"The message is too long: {length} of {max} characters.",send:"Send",you:"You",emptyUnkept:"No messages yet. They go to everybody who is here now, and are kept nowhere.",emptyKept:"No messages yet. They go to everybody here; who comes later sees the newest of them.",notSent:"The message was not sent. Try again.",onAir:"On air: the stream's viewers read what you write here.",viewer:"Viewer",deleteOf:"Delete the message of {name}",notDeleted:"The message was not deleted. Try again."};var u=F(ne,{de:()=>import("./part-VTEKQSDV.js"),es:()=>import("./part-ZOCOVRFS.js"),zh:()=>import("./part-RXZI2INA.js"),ar:()=>import("./part-3KHU2D6C.js")});var de=60,L=class{element;send=()=>Promise.reject(new Error("there is no connection"));log=c("div",{class:"chat-log",attrs:{role:"log","aria-live":"polite","aria-label":u("messages"),tabindex:"0"}});empty=c("p",{class:"empty",text:u("emptyUnkept")});input;failure=c("p",{class:"chat-failure",attrs:{role:"alert"}});onAirNote=c("p",{class:"chat-on-air",text:u("onAir"),attrs:{id:"chat-on-air",role:"status"}});shown=[];deleteMessage;wasTooLong=!1;constructor(){this.input=c("textarea",{attrs:{rows:"1",placeholder:u("placeholder"),"aria-label":u("message"),enterkeyhint:A()?"enter":"send",dir:"auto"},on:{input:()=>this.onInput(),keydown:i=>this.onKey(i)}});let t=c("button",{class:"primary square",attrs:{type:"submit","aria-label":u("send"),title:u("send")}});I(t,"send");let n=c("form",{class:"chat-form"},this.input,t);n.addEventListener("submit",i=>{i.preventDefault(),this.submit()}),this.failure.hidden=!0,this.onAirNote.hidden=!0,this.element=c("div",{class:"chat"},this.empty,this.log,this.failure,this.onAirNote,n)}setAudience({isOnAir:t,deleteMessage:n}){m(this.onAirNote,t),t?this.input.setAttribute("aria-describedby",this.onAirNote.id):this.input.removeAttribute("aria-describedby"),this.deleteMessage=n,this.element.classList.toggle("moderates",n!==void 0)}remove(t){for(let n of this.shown.filter(({message:i})=>t(i))){let i=this.shown.indexOf(n);n.element.remove(),this.shown.splice(i,1),this.showHead(i)}m(this.empty,this.shown.length===0)}add(t){let n=t.local||this.log.scrollHeight-this.log.scrollTop-this.log.clientHeight<de;for(this.insert(t,this.shown.length);this.shown.length>500;)this.shown.shift()?.element.remove();n&&this.scrollToEnd()}addEarlier(t){v(this.empty,u("emptyKept"));for(let n of t)this.insert(n,q(this.shown.map(i=>i.message),n));this.scrollToEnd()}opened(){this.scrollToEnd(),this.input.focus()}insert(t,n){let i=ue(t);t.viewer===!0&&i.head.append(this.deleteButton(t)),this.log.insertBefore(i.element,this.shown[n]?.element??null),this.shown.splice(n,0,i),this.showHead(n),this.showHead(n+1),m(this.empty,!1)}showHead(t){let n=this.shown[t],i=this.shown[t-1]?.message,s=n?.message.viewer===!0||i?.viewer===!0;n?.head.classList.toggle("hidden",!s&&J(i,n.message))}deleteButton(t){let n=async()=>{try{await this.deleteMessage?.(t),m(this.failure,!1)}catch{v(this.failure,u("notDeleted")),m(this.failure,!0)}},i=u("deleteOf",{name:t.name}),s=c("button",{class:"quiet chat-delete",attrs:{type:"button","aria-label":i,title:i},on:{click:()=>{n()}}});return I(s,"trash"),s}scrollToEnd(){this.log.scrollTop=this.log.scrollHeight}onKey(t){V(t,A())&&(t.preventDefault(),this.submit())}onInput(){this.grow(),this.checkLength()}checkLength(){let{length:t}=this.input.value.trim(),n=t>2e3;return n&&v(this.failure,u("tooLong",{length:t,max:2e3})),(n||this.wasTooLong)&&m(this.failure,n),this.wasTooLong=n,!n}async submit(){let t=z(this.input.value);if(!(t===void 0||!this.checkLength())){this.input.value="",this.grow();try{await this.send(t),m(this.failure,!1)}catch{this.input.value===""&&(this.input.value=t),v(this.failure,u("notSent")),m(this.failure,!0)}this.grow()}}grow(){this.input.style.height="auto",this.input.style.height=`${Math.min(this.input.scrollHeight+2,120)}px`}};function ue(e){let t=new Date(e.sentAt),n=c("time",{text:me(t),attrs:{datetime:t.toISOString()}}),i=c("div",{class:"chat-head"},c("span",{class:"chat-name",text:e.local?u("you"):e.name,attrs:{dir:"auto"}}),n);e.viewer===!0&&i.prepend(c("span",{class:"chat-viewer",text:u("viewer")}));let s=c("p",{class:"chat-text",attrs:{dir:"auto"}},...Y(e.text).map(({text:l,href:p})=>p===void 0?document.createTextNode(l):pe(l,p))),r=c("article",{class:e.local?"own":""},i,s);return r.style.setProperty("--hue",String(S(e.identity))),{message:e,element:r,head:i}}function pe(e,t){return c("a",{text:e,attrs:{href:t,target:"_blank",rel:"noopener noreferrer nofollow"}})}function me(e){return e.toLocaleTimeString(g(),{hour:"numeric",minute:"2-digit"})}var he=1e3,fe=["camera","microphone","screen_share","screen_share_audio","audio","video"];function ge({collect:e}){let[t,n]=Q();return Z(()=>{let i=()=>{e().then(n)};i();let s=setInterval(i,he);return()=>clearInterval(s)},[e]),o("div",{class:"stats",tabIndex:0,children:[o("p",{class:"stats-path",children:ve(t?.path)}),o(ie,{title:d("received"),rows:t?.received??[]}),o(ie,{title:d("sent"),rows:t?.sent??[]})]})}function ie({title:e,rows:t}){return o("section",{children:[o("h3",{children:e}),t.length===0&&o("p",{class:"empty",children:d("nothing")}),o("ul",{children:t.map(n=>o("li",{children:[o("strong",{children:[o("bdi",{children:n.who})," \xB7 ",be(n.what)," ",n.figures.rid]}),o(C,{facts:ye(n)}),o(C,{facts:xe(n)})]},n.key))})]})}function C({facts:e}){let t=e.filter(n=>n!==void 0);return o("span",{children:t.flatMap((n,i)=>[i>0&&" \xB7 ",o("bdi",{children:n})])})}function be(e){let t=fe.find(n=>n===e);return t===void 0?e:d(`source_${t}`)}function ve(e){return e===void 0?d("noPath"):o(C,{facts:[d("path"),e.protocol?.toUpperCase(),e.candidates,re(e.roundTrip)]})}function ye({video:e,figures:t}){let{kilobits:n,size:i,fps:s,loss:r}=t,l=i===void 0||s===void 0?i:`${i} @ ${Math.round(s)}`;return[n===void 0?"\u2026":we(n),e?l:void 0,d("loss",{percent:r===void 0?"\u2013":H(r,1)})]}function xe({figures:e}){let{codec:t,jitter:n,roundTrip:i,limited:s}=e,r=n===void 0?void 0:d("jitter",{ms:Math.round(n)}),l=s==="cpu"||s==="bandwidth"?s:"other";return[t,r,re(i),s===void 0?void 0:d(`limited_${l}`)]}function re(e){return e===void 0?void 0:d("roundTrip",{ms:Math.round(e)})}function we(e){return e>=1e3?`${H(e/1e3,2)} Mbit/s`:`${H(e,0)} kbit/s`}function H(e,t){return e.toLocaleString(g(),{minimumFractionDigits:t,maximumFractionDigits:t})}function Me({title:e,content:t,closed:n}){let i=k(null),s=()=>i.current?.close();return y(()=>{let r=i.current;return r?.showModal(),r?.addEventListener("pointerdown",({target:l,offsetX:p,offsetY:b})=>{let P=p>=0&&b>=0&&p<r.offsetWidth&&b<r.offsetHeight;l===r&&!P&&s()}),s},[]),o("dialog",{ref:i,class:"settings","aria-label":e,onClose:n,children:[o("header",{children:[o("h2",{children:e}),o("button",{type:"button",class:"plain","aria-label":T("close"),title:T("close"),onClick:s,children:o(h,{name:"close"})})]}),t(s)]})}var x=8,Se={ArrowDown:1,ArrowUp:-1,ArrowRight:1,ArrowLeft:-1};function ke({menu:e,close:t,choose:n}){let i=k(null);y(()=>{i.current!==null&&Te(i.current,e.button)}),y(()=>{i.current?.querySelector("button")?.focus(),e.button.setAttribute("aria-expanded","true");let r=({target:l})=>{l instanceof Node&&!i.current?.contains(l)&&!e.button.contains(l)&&t()};return document.addEventListener("pointerdown",r),()=>{document.removeEventListener("pointerdown",r),e.button.setAttribute("aria-expanded","false")}},[e]);let s=r=>{if(r.stopPropagation(),r.key==="Escape"||r.key==="Tab")return t();let l=[...i.current?.querySelectorAll("button")??[]],p=Pe(r.key,l.indexOf(r.target),e.row===!0&&document.dir==="rtl");p!==void 0&&(r.preventDefault(),l.at(p%l.length)?.focus())};return o("div",{ref:i,class:e.row?"call-menu row":"call-menu",role:"menu",tabIndex:0,"aria-label":e.label,onKeyDown:s,children:e.items().map(r=>o(Ee,{item:r,choose:n}))})}function Ee({item:e,choose:t}){let n=e.checked===void 0?{role:"menuitem"}:{role:e.radio?"menuitemradio":"menuitemcheckbox","aria-checked":e.checked};return o("button",{type:"button",tabIndex:-1,class:e.danger?"danger":void 0,"aria-keyshortcuts":e.key,onClick:()=>t(e),...n,children:[e.icon!==void 0&&o(h,{name:e.icon}),o("span",{children:e.label}),e.checked===!0&&o(h,{name:"check"})]})}function Pe(e,t,n){if(e==="Home")return 0;if(e==="End")return-1;let i=Se[e];return i===void 0?void 0:t+(n?-i:i)}function Te(e,t){if(t.offsetWidth===0)return;let n=t.getBoundingClientRect(),i=n.top>innerHeight-n.bottom;e.style.maxHeight=`${(i?n.top:innerHeight-n.bottom)-2*x}px`,e.style.top=`${i?n.top-e.offsetHeight-x:n.bottom+x}px`;let s=n.left+(n.width-e.offsetWidth)/2;e.style.left=`${Math.max(x,Math.min(s,innerWidth-e.offsetWidth-x))}px`}var D=["\u{1F44D}","\u{1F44F}","\u2764\uFE0F","\u{1F602}","\u{1F62E}","\u{1F389}"],Ie=3e3,Ae=24,Le=4,O=class{element=c("div",{class:"call-reactions",attrs:{"aria-hidden":"true"}});spoken=c("p",{class:"hidden",attrs:{role:"status"}});show(t,n){let i=[...this.element.children],s=i.filter(l=>l.lastChild?.textContent===n);if(!D.includes(t)||i.length>=Ae||s.length>=Le)return;i.length===0&&(this.spoken.textContent=`${n} ${t}`);let r=c("p",{class:"call-reaction"},c("span",{text:t}),c("bdi",{text:n}));r.style.setProperty("--place",String(Math.random())),this.element.append(r),setTimeout(()=>r.remove(),Ie)}};var Ce="enterpictureinpicture";async function E(){document.fullscreenElement?await document.exitFullscreen():document.fullscreenEnabled&&await document.documentElement.requestFullscreen()}var N=class{constructor(t){this.front=t;document.addEventListener("visibilitychange",this.onVisibility),se(()=>{this.isOpen||(this.isAutomatic=!0,this.front()?.requestPictureInPicture().catch(()=>{}))})}front;isAutomatic=!1;isMoving=!1;onVisibility=()=>{!document.hidden&&this.isAutomatic&&this.leave()};get isOpen(){return!!document.pictureInPictureElement}get isPossible(){return document.pictureInPictureEnabled&&(this.isOpen||this.front()!==void 0)}async toggle(){this.isAutomatic=!1,this.isOpen?this.leave():await this.front()?.requestPictureInPicture()}follow(){let t=this.isOpen&&!this.isMoving?this.front():void 0;if(t===void 0||t===document.pictureInPictureElement)return;this.isMoving=!0;let n=()=>this.isMoving=!1;t.requestPictureInPicture().then(n,n)}close(){document.removeEventListener("visibilitychange",this.onVisibility),se(null),this.leave()}leave(){this.isAutomatic=!1,this.isOpen&&document.exitPictureInPicture().catch(()=>{})}};function se(e){try{navigator.mediaSession.setActionHandler(Ce,e)}catch{}}var He="(max-width: 44rem)";function Oe(e,t){switch(e){case"microphone":return[...R("audioinput",t),...M()?R("audiooutput",t):[],X(t)];case"camera":return[...R("videoinput",t),X(t)];case"react":return D.map(n=>({label:n,run:()=>t.actions.react(n)}));case"layout":return t.grid.arrangements.map(n=>({label:a(`layout_${n}`),radio:!0,checked:n===t.grid.arrangement,run:()=>t.grid.arrange(n)}));case"more":return Ne(t)}}function De(e,{model:t,devices:n,actions:i,features:s,grid:r}){let l=t.tiles.find(f=>f.key===e),p=t.people.find(({identity:f})=>f===l?.identity);if(l===void 0||p===void 0)return[];let b=r.isPinned(e),P=()=>(b||r.togglePin(e),E());return[{label:a(b?"unpin":"pin"),icon:"pin",run:()=>r.togglePin(e)},!!document.fullscreenEnabled&&!document.fullscreenElement&&{label:a("fullScreen"),icon:"full",run:P},U(l,n.videoinput.length)&&{label:a("switchCamera"),icon:"flip",run:i.flipCamera},...s.flatMap(f=>f.personMenu?.(p)??[])].filter(f=>f!==!1)}function Ne(e){let{model:t,actions:n,smallWindow:i}=e,s=matchMedia(He).matches;return[s&&t.may.react&&{label:a("react"),icon:"smile",key:"R",run:()=>e.openMenu("react")},s&&t.may.screen&&$()&&{label:a(t.sharing?"stopSharing":"share"),icon:"screen",key:"S",run:n.toggleScreen},{label:a("layout"),icon:"grid",run:()=>e.openMenu("layout")},!!document.fullscreenEnabled&&{label:a("fullScreen"),icon:"full",key:"F",checked:!!document.fullscreenElement,run:E},!!i.isPossible&&{label:a("pictureInPicture"),icon:"inset",checked:i.isOpen,run:()=>i.toggle()},...e.features.flatMap(l=>l.more?.()??[]),X(e),{label:a("stats"),icon:"stats",run:()=>e.openPanel("stats")},!s&&{label:a("keys"),icon:"keyboard",key:"?",run:()=>e.openDialog("keys")}].filter(l=>l!==!1)}function R(e,{devices:t,actions:n}){let i={audioinput:"mic",audiooutput:"sound",videoinput:"camera"}[e],s=t[e].find(({id:r})=>r===n.activeDevice(e))??t[e][0];return t[e].map(({id:r,label:l})=>({label:l,icon:i,radio:!0,checked:r===s?.id,run:()=>n.chooseDevice(e,r)}))}function X(e){return{label:a("settings"),icon:"settings",run:()=>e.openDialog("settings")}}function Re({people:e,children:t,openMenu:n}){let i=e.length+1,s=[...e].sort((r,l)=>(r.hand??i)-(l.hand??i));return o("div",{class:"people-scroll",children:[t,o("ul",{class:"people-list","aria-label":a("participants"),children:s.map(r=>o(Xe,{person:r,openMenu:n},r.identity))})]})}function Xe({person:e,openMenu:t}){let{name:n,hand:i,quality:s}=e;return o("li",{class:e.speaking?"speaking":void 0,style:{"--hue":String(S(e.identity))},children:[o("span",{class:"person-avatar","aria-hidden":"true",children:K(n)}),o("span",{class:"person-name",dir:"auto",title:n,children:e.local?a("nameYou",{name:n}):n}),i!==void 0&&o("span",{class:"hand",role:"img","aria-label":a("handPlace",{place:i}),children:[o(h,{name:"hand"}),i.toLocaleString(g())]}),e.sharing&&o(w,{look:"on",icon:"screen",label:a("sharesScreen")}),!e.cameraOn&&o(w,{look:"off",icon:"cameraOff",label:a("cameraIsOff")}),o(_e,{person:e}),o("span",{class:"bars",role:"img","data-lit":W[s],"data-quality":s,"aria-label":a(`quality_${s}`),title:a(`quality_${s}`),children:[o("i",{}),o("i",{}),o("i",{})]}),o("button",{type:"button",class:"plain","aria-haspopup":"menu","aria-label":a("optionsFor",{name:n}),onClick:({currentTarget:r})=>t(e,r),children:o(h,{name:"more"})})]})}function _e({person:e}){return e.maySpeak?e.microphoneOn?o(w,{look:"on",icon:"mic",label:a("microphoneIsOn")}):o(w,{look:"off",icon:"micOff",label:a("microphoneIsOff")}):o(w,{look:"barred",icon:"micOff",label:a("mayNotSpeak")})}function w({look:e,icon:t,label:n}){return o("span",{class:`mark ${e}`,role:"img","aria-label":n,title:n,children:o(h,{name:t})})}function Fe(e){return o(B,{children:[o(_,{...e,kind:"videoinput",label:a("camera")}),o(_,{...e,kind:"audioinput",label:a("microphone")}),M()&&o(_,{...e,kind:"audiooutput",label:d("speaker")}),o("label",{class:"check",children:[o("input",{type:"checkbox",defaultChecked:j(),onChange:({currentTarget:t})=>ee(t.checked)}),d("sounds")]})]})}function _({devices:e,actions:t,kind:n,label:i}){let s=e[n],r=t.activeDevice(n);return o("label",{class:"field",children:[o("span",{class:"label",children:i}),o("select",{disabled:s.length===0,onChange:({currentTarget:l})=>t.chooseDevice(n,l.value),children:[s.length===0&&o("option",{children:d("systemDefault")}),s.map(({id:l,label:p})=>o("option",{value:l,selected:l===r,children:p},l))]})]})}function Je(){let e=[["M",a("microphone")],[d("space"),d("holdToSpeak")],["V",a("camera")],["S",a("share")],["H",a("raiseHand")],["R",a("react")],["C",a("chat")],["P",a("people")],["F",a("fullScreen")],["Esc",a("closePanel")],["?",a("keys")]];return o("dl",{class:"key-list",children:e.map(([t,n])=>o("div",{children:[o("dt",{children:n}),o("dd",{children:o("kbd",{children:t})})]},t))})}G(te);export{L as ChatView,Me as Dialog,Je as KeyList,ke as Menu,Re as People,O as Reactions,Fe as Settings,N as SmallWindow,ge as StatsPanel,Oe as menuItems,ae as playSound,De as tileItems,E as toggleFullScreen};
