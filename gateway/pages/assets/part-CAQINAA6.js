import{a as H}from"./part-NOPIZUOC.js";import{b as W,c as X}from"./part-KK2JDH25.js";import{a as U,b as q,c as S}from"./part-VXGEM3NA.js";import{b as y}from"./part-UL5S6TN4.js";import"./part-4UJDSZC7.js";import{a as I,b as F,d as D,g as x}from"./part-KVC5CCIP.js";import{b as J}from"./part-5R3MSNJM.js";import{b as w,d as k,g as v,h as f,j as r}from"./part-CZ65TYKO.js";import{f as Y}from"./part-JLCURFXP.js";import"./part-PBE4OPS7.js";function $(i,e){let t=i.length;for(;t>0&&(i[t-1]?.sentAt??0)>e.sentAt;)t-=1;return t}function K(i){let e=i.trim().slice(0,2e3);return e===""?void 0:e}function G(i){let e="",t=0;for(let n of i.trim().replace(/\s+/g," ")){if(t+=new TextEncoder().encode(n).length,t>256)break;e+=n}return e}var V={chat:"Chat",messages:"Messages",noMessages:"No messages yet. Everybody who watches can read them.",announcement:"Announcement",yourName:"Your name",joinChat:"Chat",message:"Message",send:"Send",notSent:"The message was not sent. Try again.",youAreMuted:"A host has muted you for a while.",youAreBanned:"A host has removed you from the chat.",chatRefused:"This link no longer opens the chat.",like:{other:"Like: {count}"},moderate:"Moderate the message of {name}",delete:"Delete",mute:"Mute for 10 min",ban:"Ban",undo:"Undo",deleted:"The message was deleted.",muted:"{name} is muted.",banned:"{name} is banned.",lifted:"{name} can write again.",watching:"Ask to join",asked:"Cancel request",invited:"Join now",declined:"Not this time: the host did not let you in.",notThrough:"That did not get through. Try again.",invitedIn:"You are invited in.",everybodySees:"Everybody who watches {room} will see and hear you.",joinCall:"Join the call",keepWatching:"Keep watching",joining:"Joining\u2026",tryAgain:"Try again",invitationOver:"The invitation is no longer valid.",askAgain:"Keep watching, and ask to join again.",watchingAgain:"You are watching again.",endedWatchingAgain:"{reason} You are watching again."};var d=x(V,{de:()=>import("./part-K43JY4GU.js"),es:()=>import("./part-3345CDFK.js"),zh:()=>import("./part-UX3DSIZA.js"),ar:()=>import("./part-VVNZOOKO.js")});var z=`/* The chat of the watch page. A call's style may be on the page too, so its classes are ruled out by \`.watch\`. */

.watch .talk {
  display: flex;
  flex: none;
  flex-direction: column;
  width: 344px;
  min-height: 0;
  border-radius: var(--radius);
  background: var(--surface);
}

.talk-log {
  flex: 1;
  min-height: 0;
  padding: 10px 6px;
  overflow-y: auto;
  outline-offset: -3px;
  border-radius: var(--radius);
}

.talk-empty {
  padding: 24px 16px;
  color: var(--muted);
  text-align: center;
}

.talk-line {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  align-items: start;
  padding-inline: 10px 2px;
  border-radius: 8px;
}

.talk-line p {
  padding-block: 4px;
  white-space: pre-wrap;
}

.talk-line:has(.talk-actions, .talk-system) {
  background: var(--bg);
}

.talk-line .plain {
  min-width: 32px;
  min-height: 32px;
  padding: 0;
}

.talk-sender {
  color: var(--muted);
  font-weight: 650;
}

.talk-own {
  color: var(--accent);
}

.talk-actions {
  display: flex;
  flex-wrap: wrap;
  grid-column: 1 / -1;
  gap: 6px;
  padding-block: 4px 8px;
}

:is(.talk-actions, .talk-outcome) .quiet {
  flex: none;
  min-height: 36px;
  padding: 4px 12px;
  font-size: 0.9rem;
}

.talk-outcome:not(:empty),
.talk-problem {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: 8px;
  margin: 0 10px 10px;
  padding: 8px 12px;
  border-inline-start: 4px solid var(--accent);
  border-radius: 8px;
  background: var(--bg);
  font-size: 0.9rem;
}

.talk-problem {
  border-color: var(--danger);
}

.watch .chat-form {
  display: flex;
  align-items: end;
  gap: 8px;
  padding: 10px;
  border-top: 1px solid var(--line);
}

.watch .chat-form textarea {
  max-height: 120px;
  field-sizing: content;
}

.watch .chat-form .primary {
  flex: none;
  min-height: 46px;
}

.like {
  position: relative;
  font-variant-numeric: tabular-nums;
}

.like .icon {
  color: var(--danger);
}

.heart {
  position: absolute;
  inset-inline-start: 16px;
  top: 4px;
  pointer-events: none;
  animation: watch-rise 1.1s ease-out both;
}

.heart .icon {
  fill: currentcolor;
}

@keyframes watch-rise {
  to {
    opacity: 0;
    transform: translate(var(--drift), -110px) scale(1.5);
  }
}

@media (max-width: 56rem) and (orientation: portrait) {
  .watch .talk {
    flex: 1;
    width: auto;
    min-height: 8rem;
    border-radius: var(--radius) var(--radius) 0 0;
  }

  .watch-main:has(.talk) .watch-stage {
    flex: 0 1 auto;
  }

  .watch-main:has(.talk) .watch-description {
    max-height: 3em;
  }
}

/* The picture fills the first screen, and the chat follows below. */
@media (max-height: 30rem) and (orientation: landscape) {
  .watch .talk {
    width: auto;
    height: 100dvh;
  }
}
`;function Q(i){let e=[],t=0;for(let n of i.matchAll(/https?:\/\/(\([^\s<>"()]*\)|[^\s<>"()、。，！？（）])+/gi)){let s=n[0].replace(/[.,;:!?\]']+$/,"");URL.canParse(s)&&(n.index>t&&e.push({text:i.slice(t,n.index),href:void 0}),e.push({text:s,href:s}),t=n.index+s.length)}return t<i.length&&e.push({text:i.slice(t),href:void 0}),e}var we=60;function Z({chat:i}){let e=f(null),t=f(!0),[n,s]=k(),[o,a]=k(),c=f(i.lines);n===void 0&&(c.current=i.lines),v(()=>{let u=c.current.at(-1)?.local===!0;e.current!==null&&(t.current||u)&&(e.current.scrollTop=e.current.scrollHeight)},[c.current,o]),v(()=>{if(n===void 0)return;let u=({key:p})=>{p==="Escape"&&(e.current?.querySelector("[aria-expanded=true]")?.focus(),s(void 0))},b=({target:p})=>{p instanceof Element&&p.closest(".talk-line button")||s(void 0)};return document.addEventListener("keydown",u),document.addEventListener("click",b,!0),()=>{document.removeEventListener("keydown",u),document.removeEventListener("click",b,!0)}},[n]);let l=({currentTarget:{scrollHeight:u,scrollTop:b,clientHeight:p}})=>{t.current=u-b-p<we},m=(u,b)=>{s(void 0),e.current?.focus(),u.then(()=>a(b),p=>a({text:q(p).title}))},g=o?.restrained;return r(w,{children:[r("div",{class:"talk-log",ref:e,role:"log","aria-label":d("messages"),tabIndex:0,onScroll:l,children:[c.current.length===0&&r("p",{class:"talk-empty",children:d("noMessages")}),c.current.map(u=>r("div",{class:"talk-line",children:[r(xe,{line:u}),i.isHost&&!u.system&&r("button",{type:"button",class:"plain","aria-label":d("moderate",{name:u.name}),"aria-expanded":n===u,onClick:()=>s(n===u?void 0:u),children:r(y,{name:"more"})}),n===u&&r(Se,{chat:i,line:u,act:m})]},u.id))]}),r("div",{class:"talk-outcome",role:"status",children:[o?.text,g&&r("button",{type:"button",class:"quiet",onClick:()=>m(i.lift(g),{text:d("lifted",{name:g.name})}),children:d("undo")})]})]})}function xe({line:i}){let e=i.system?d("announcement"):i.name,t=Q(i.text).map(({text:n,href:s})=>s===void 0?n:r("a",{href:s,target:"_blank",rel:"noopener noreferrer nofollow",children:n},s));return r("p",{class:i.system?"talk-system":void 0,title:new Date(i.sentAt).toLocaleTimeString(D(),{timeStyle:"short"}),children:[r("bdi",{class:i.local?"talk-sender talk-own":"talk-sender",children:e})," ",r("bdi",{children:t})]})}function Se({chat:i,line:e,act:t}){let n=f(null);v(()=>n.current?.querySelector("button")?.focus(),[]);let{name:s}=e;return r("div",{class:"talk-actions",ref:n,children:[r("button",{type:"button",class:"quiet",onClick:()=>t(i.deleteLine(e),{text:d("deleted")}),children:d("delete")}),!e.local&&r(w,{children:[r("button",{type:"button",class:"quiet",onClick:()=>t(i.mute(e),{text:d("muted",{name:s}),restrained:e}),children:d("mute")}),r("button",{type:"button",class:"quiet",onClick:()=>t(i.ban(e),{text:d("banned",{name:s}),restrained:e}),children:d("ban")})]})]})}function ee(i=globalThis.WebSocket){if(i===void 0)throw new Error("There is no WebSocket here: give platform() one, such as that of the package ws.");return{fetch:(e,t)=>fetch(e,{...t,signal:AbortSignal.timeout?.(35e3)}),socket:(e,t)=>Object.assign(new i(e,t),{onerror:()=>{}}),now:()=>Date.now(),random:()=>Math.random(),after:(e,t)=>{let n=setTimeout(t,e);return()=>clearTimeout(n)}}}var Te=500,Ae=3e4;function _(i,e){return e*Math.min(Ae,Te*2**Math.min(i,16))}var Ee=["send","schedule"],Me=["pull","sync","revisionsGet","conversationList","threadList","scheduledList","search"],T=class{constructor(e=0,t=1){this.perSecond=e;this.burst=t;this.tokens=t}perSecond;burst;tokens;filledAt=0;wait(e,t=0){return this.perSecond===0?0:(this.fill(e),Math.max(0,Math.ceil((t+1-this.tokens)*1e3/this.perSecond)))}take(e){this.fill(e),this.tokens=Math.max(0,this.tokens-1)}fill(e){let t=Math.max(0,e-this.filledAt);this.tokens=Math.min(this.burst,this.tokens+t*this.perSecond/1e3),this.filledAt=e}},A=class{frames;sends;pulls;constructor(e={}){this.frames=new T(e.framesPerSecond,e.framesBurst),this.sends=new T(e.sendsPerSecond,e.sendsBurst),this.pulls=new T(e.pullsPerSecond,e.pullsBurst??e.pullsPerSecond)}wait(e,t,n){let s=o=>o?.wait(n,t?Math.floor(o.burst/2):0)??0;return Math.max(s(this.frames),s(this.bucketOf(e)))}take(e,t){this.frames.take(t),this.bucketOf(e)?.take(t)}bucketOf(e){return Ee.some(t=>t in e)?this.sends:Me.some(t=>t in e)?this.pulls:void 0}};function N(i){return i===void 0?0:Number(i)}var Re="stoa.im.v1.json",Pe=50,Le=2e3,_e=1e4,te=25e3,Ne=5e3,Ce=512,C=32,oe=2**31-1,Oe=1011,ne=200,Be=5,ie=6e4,je=1e4,Ie={4400:"broken",4403:"disabled",4409:"replaced"},Fe=4401,De=4429,Ye=4430,Je=4503,h=class extends Error{constructor(t,n,s){super(s);this.code=t;this.errorName=n}code;errorName};var E=class{constructor(e,t,n,s){this.host=e;this.url=t;this.tokens=n;this.events=s}host;url;tokens;events;state={kind:"idle"};socket;session;rid=0;handled=0;acked=0;tries=0;heardAt=0;inFlightMax=C;frameBytesMax=Number.POSITIVE_INFINITY;rates=new A;closing;tokenRefused=!1;waiting=[];flying=new Map;timers=new Map;start(){this.state.kind==="connecting"||this.state.kind==="online"||(this.state.kind!=="suspended"&&(this.session=void 0),this.tries=0,this.comeBack(0))}end(e="closed"){for(let s of this.timers.values())s();this.timers.clear();let{socket:t}=this;this.socket=void 0,t?.close(1e3),this.become({kind:"ended",reason:e});let n=new h(0,"Ended","The connection ended.");for(let s of[...this.flying.values(),...this.waiting.splice(0)])s.fail(n);this.flying.clear()}ask(e,t=!1){return this.enqueue(e,t,!1)}askInBackground(e){return this.enqueue(e,!1,!0)}tell(e){this.state.kind==="online"&&se(e)<=this.frameBytesMax&&this.put(this.nextRid(),e)}hurry(){this.state.kind==="connecting"&&this.socket===void 0&&this.comeBack(0)}suspend(){this.state.kind!=="ended"&&(this.hangUp(),this.cancel("reconnect"),this.become({kind:"suspended"}))}reconnect(){this.state.kind!=="connecting"&&this.state.kind!=="online"||(this.hangUp(),this.tries=0,this.comeBack(0))}settleSend(e,t){let n=({body:o})=>o.send?.cmid===e,s=[...this.flying.values(),...this.waiting].find(n);s!==void 0&&(this.waiting.includes(s)?this.waiting.splice(this.waiting.indexOf(s),1):this.flying.delete(s.rid),t instanceof Error?s.fail(t):s.done(t),queueMicrotask(()=>this.flow()))}hangUp(){let{socket:e}=this;this.forgetSocket(),e?.close()}enqueue(e,t,n){return new Promise((s,o)=>{if(this.state.kind==="ended")return o(new h(0,"Ended","The connection ended."));if(this.waiting.length+this.flying.size>=Ce)return o(new h(0,"TooMuch","Too much waits to be sent."));this.waiting.push({body:e,rid:0,stubborn:t,isBackground:n,recipient:Ue(e),repeats:0,done:a=>s(a),fail:o}),this.flow()})}comeBack(e){this.become({kind:"connecting",tries:this.tries}),this.later("reconnect",e,()=>{this.open()})}async open(){this.tries+=1;let e;try{e=await this.tokens(this.tokenRefused)}catch{this.state.kind==="connecting"&&this.comeBack(_(this.tries,this.host.random()));return}if(!(this.state.kind!=="connecting"||this.socket!==void 0)){if(e===void 0)return this.end("loggedOut");this.tokenRefused=!1,this.dial(e.token,e.device)}}dial(e,t){let n=this.host.socket(`${this.url}/im/v1/ws`,Re);this.socket=n,this.closing=void 0,n.onopen=()=>{if(n!==this.socket)return;let s=this.session===void 0?{}:{resume:{session:this.session,push:String(this.handled)}};this.put(this.nextRid(),{connect:{token:e,device:t,platform:"PLATFORM_WEB",...s}})},n.onmessage=({data:s})=>{n===this.socket&&typeof s=="string"&&this.hear(s)},n.onclose=({code:s})=>{n===this.socket&&this.lost(s)},this.later("watch",te,()=>this.drop())}drop(){let{socket:e}=this;this.lost(0),e?.close()}forgetSocket(){this.socket=void 0;for(let t of["watch","ack","renew","steady"])this.cancel(t);let e=[...this.flying.values()].sort((t,n)=>t.rid-n.rid);this.flying.clear(),this.waiting.unshift(...e)}lost(e){this.forgetSocket();let t=Ie[e];if(t!==void 0)return this.end(t);e===Fe&&(this.tokenRefused=!0),e===Ye&&(this.session=void 0),e===De&&(this.tries=Math.max(this.tries,4));let n=this.closing?.reconnectWithinMs;if(n!==void 0&&this.tries<=1)return this.comeBack(this.host.random()*n);this.comeBack(e===Je&&this.tries<=1?0:_(this.tries,this.host.random()))}hear(e){this.heardAt=this.host.now();let t;try{t=JSON.parse(e)}catch{return this.end("broken")}this.take(t)}take(e){if(e.batch!==void 0){for(let n of e.batch.frames??[])this.take(n);return}if(e.rid)return this.answered(e.rid,e);e.closing!==void 0&&(this.closing=e.closing),this.events.push(e);let t=N(e.push);t>this.handled&&(this.handled=t),this.handled-this.acked>=Pe&&this.ack()}answered(e,t){if(t.connected!==void 0)return this.entered(t.connected);let n=this.flying.get(e);n!==void 0&&(this.flying.delete(e),t.error!==void 0?this.refused(n,t.error):n.done(qe(t)),this.flow())}refused(e,t){if(!(t.retryAfterMs!==void 0||t.unknown===!0&&e.stubborn)||!e.stubborn&&e.repeats>=Be)return e.fail(new h(t.code??0,t.name??"",t.message??"The server refused."));e.repeats+=1;let s=this.nextRid();e.rid=s,this.flying.set(s,e);let o=Math.max(t.retryAfterMs??0,ne)+this.host.random()*ne;this.host.after(o,()=>{this.flying.get(s)===e&&this.state.kind==="online"&&this.put(s,e.body)})}entered(e){e.resumed!==!0&&(this.handled=0,this.acked=0),this.session=e.session,this.inFlightMax=Math.min(C,e.limits?.requestsInFlight??C),this.frameBytesMax=e.limits?.frameBytes??Number.POSITIVE_INFINITY,this.rates=new A(e.limits),this.become({kind:"online"}),this.later("steady",Ne,()=>this.tries=0),this.watch(e.pingEveryMs??te),this.ackSoon();let t=N(e.tokenExpiresAt)*1e3;t>0&&this.renewAt(t),this.events.connected(e),this.flow()}watch(e){this.later("watch",Math.min(e,this.heardAt+e-this.host.now()),()=>{if(this.host.now()-this.heardAt<e)return this.watch(e);this.tell({ping:{}});let t=this.host.now();this.later("watch",_e,()=>this.heardAt<t?this.drop():this.watch(e))})}renewAt(e){this.later("renew",Math.max(je,e-ie-this.host.now()),()=>{this.renew()})}async renew(){try{let e=await this.tokens(!0);if(e===void 0)return this.end("loggedOut");await this.ask({renew:{token:e.token}}),this.renewAt(He(e.token)??this.host.now()+5*ie)}catch{}}ackSoon(){this.later("ack",Le,()=>{this.ack(),this.ackSoon()})}ack(){this.handled!==this.acked&&(this.acked=this.handled,this.tell({ack:{push:String(this.handled)}}))}flow(){for(;this.state.kind==="online"&&this.waiting.length>0&&this.flying.size<this.inFlightMax;){let e=this.takeNext();if(e===void 0)return;let t=se(e.body);if(t>this.frameBytesMax){e.fail(new h(Oe,"RequestTooLarge",`The request has ${t} bytes, and a frame at most ${this.frameBytesMax}.`));continue}e.rid=this.nextRid(),this.flying.set(e.rid,e),this.put(e.rid,e.body)}}takeNext(){let e=new Set([...this.flying.values()].map(({recipient:c})=>c)),t=this.waiting.filter(({recipient:c})=>c===void 0||!e.has(c)),n=this.host.now(),s=({body:c,isBackground:l})=>this.rates.wait(c,l,n),o=t.filter(c=>s(c)===0),a=o.find(({isBackground:c})=>!c)??o[0];return a!==void 0?this.waiting.splice(this.waiting.indexOf(a),1):t.length>0&&this.later("flow",Math.min(...t.map(s)),()=>this.flow()),a}put(e,t){this.rates.take(t,this.host.now()),this.socket?.send(JSON.stringify({rid:e,...t}))}nextRid(){return this.rid=this.rid>=oe?1:this.rid+1,this.rid}become(e){this.state=e,this.events.state(e)}later(e,t,n){this.cancel(e),this.timers.set(e,this.host.after(t,n))}cancel(e){this.timers.get(e)?.(),this.timers.delete(e)}};function se(i){return new TextEncoder().encode(JSON.stringify({rid:oe,...i})).length}function Ue(i){let e=i.send;return e===void 0?void 0:e.conversation??e.user}function qe(i){for(let e of Object.values(i))if(typeof e=="object")return e;return{}}function He(i){try{let e=(i.split(".")[1]??"").replace(/-/g,"+").replace(/_/g,"/"),{exp:t}=JSON.parse(atob(e));return t===void 0?void 0:t*1e3}catch{return}}var M="stoa.ask",B="stoa.ask.back",We="stoa.invited",re="stoa.declined",Xe="stoa.deleted",$e=5*6e4,Ke=10*6e4,ae={epoch:0,audience:0,likes:0};function de(i,e){let t=i.content?.text?.text?.slice(0,2e3);if(t===void 0||t==="")return;let{sender:n="",name:s="",at:o=0}=i;return{id:`live ${n} ${o} ${i.offset??0}`,identity:n,name:s===""?n:s,local:n===e&&i.guest===!0,text:t,sentAt:Number(o),viewer:i.viewer===!0,guest:i.guest===!0}}function ce(i){let{kind:e,data:t}=i.content?.custom??{};if(i.system!==!0||e!==Xe)return;let{who:n,guest:s,at:o}=me(t);return a=>a.identity===n&&(a.guest??!0)===s&&(o===0||o===a.sentAt)}function ue(i){let{kind:e,data:t}=i.content?.custom??{},n=Number(i.at??0),{sender:s="",name:o=""}=i;if(e===M||e===B)return i.guest!==!0?void 0:{kind:e===M?"asked":"withdrew",identity:s,name:o===""?"Somebody":o,at:n};if(i.system!==!0||e!==We&&e!==re)return;let a=me(t);if(typeof a.identity=="string")return e===re?{kind:"declined",identity:a.identity,at:n}:typeof a.invitation=="string"?{kind:"invited",identity:a.identity,invitation:a.invitation,at:n}:void 0}function le(i,e,t,n){return e.identity!==t?i:e.kind==="asked"&&e.at+Ke>n?{kind:"asked"}:e.kind==="invited"&&e.at+$e>n?{kind:"invited",invitation:e.invitation}:{kind:"watching",declined:e.kind==="declined"}}function he(i,e){let t=Number(e.epoch??0);if(t<i.epoch)return i;let n=Number(e.likes??0);return{epoch:t,audience:Number(e.audience??0),likes:t===i.epoch?Math.max(i.likes,n):n}}function me(i){try{let e=Uint8Array.from(atob(i??""),n=>n.charCodeAt(0)),t=JSON.parse(new TextDecoder().decode(e));return typeof t=="object"&&t!==null?{...t}:{}}catch{return{}}}function pe(i){return{url:R(),token:i.trim()}}function R(){return J().replace(/^http/,"ws")}var Ge=500,Ve=100,ze=1e4,P=class{constructor(e,t){this.place=e;this.events=t}place;events;pass;link;likes=0;likesTimer;joinTimer;get room(){return this.pass?.room??""}get identity(){return this.pass?.identity??""}enter(e){this.close();let t=!1,n=async o=>{let a=o||!t?await this.getPass(e):this.pass;return t=!0,a===void 0&&this.events.presence("refused"),a&&{token:a.token,device:"watch"}},s=new E(ee(),R(),n,{state:({kind:o})=>o==="connecting"&&this.events.presence("joining"),connected:()=>{this.join(s)},push:({live:o,liveEnded:a})=>{o!==void 0&&this.events.batch(o),a!==void 0&&this.joinLater(s,a.removed===!0)}});this.link=s,s.start()}async say(e){await this.send({text:{text:e}})}async ask(e){let t=e?"asks to join":"does not ask to join any more";await this.send({custom:{kind:e?M:B,summary:t}})}like(){this.likes=Math.min(Ve,this.likes+1),this.likesTimer??=setTimeout(()=>{this.likesTimer=void 0,this.link?.tell({liveLike:{room:this.room,count:this.likes}}),this.likes=0},Ge)}async accept(e){let t=`/v1/rooms/${encodeURIComponent(this.room)}/invitations/accept`,n=await fe(new S(this.pass?.token??"").ask("POST",t,{invitation:e}));return n&&pe(n.token)}close(){clearTimeout(this.joinTimer),this.link?.end(),this.link=void 0}async send(e){if(this.link===void 0)throw new Error("no seat was taken");try{await this.link.ask({liveSend:{room:this.room,content:e}})}catch(t){throw L(t,"Muted")&&this.keepPass(()=>localStorage),t}}async getPass(e){let t=Y(`/v1/streams/${encodeURIComponent(this.place.stream)}/pass`,this.place.signature),n=await fe(new S(this.pass?.token??this.keptPass()).ask("POST",t,{name:e}));if(n!==void 0)return this.pass=n,this.keepPass(()=>sessionStorage),this.pass}async join(e){clearTimeout(this.joinTimer);try{let{state:t}=await e.ask({liveJoin:{room:this.room}});if(e!==this.link)return;this.events.batch(t??{}),this.events.presence("joined")}catch(t){this.joinLater(e,L(t,"Banned"))}}joinLater(e,t){e!==this.link||e.state.kind==="ended"||(t&&this.keepPass(()=>localStorage),this.events.presence(t?"banned":"joining"),clearTimeout(this.joinTimer),this.joinTimer=setTimeout(()=>{this.join(e)},ze))}keptPass(){let e=`stoa.pass.${this.place.stream}`;try{return sessionStorage.getItem(e)??localStorage.getItem(e)??""}catch{return""}}keepPass(e){try{e().setItem(`stoa.pass.${this.place.stream}`,this.pass?.token??"")}catch{}}};async function fe(i){try{return await i}catch(e){if(e instanceof U&&e.status>=400&&e.status<500&&e.status!==429)return;throw e}}function L(i,e){return i instanceof h&&i.errorName===e}var ge={tagline:"A room to meet in.",messages:"Messages",joinRoom:"Join a room",yourName:"Your name",namePlaceholder:"How others see you",guest:"Guest",room:"Room",token:"Access token",tokenNote:"You need an invitation to this server. Open the link that you were sent, or paste a token here.",join:"Join",joining:"Joining\u2026",preview:"Preview",cameraPreview:"Camera preview",devices:"Devices",camera:"Camera",microphone:"Microphone",speaker:"Speaker",cameraOn:"Camera is on",cameraOff:"Camera is off",microphoneOn:"Microphone is on",microphoneOff:"Microphone is off",cameraStarting:"Starting your camera\u2026",testSpeaker:"Test speaker",testMicrophone:"Test microphone",waiting:"Waiting for a host to let you in\u2026",waitingAdvice:"Keep this page open. You will join as soon as you are admitted.",locked:"This call is locked.",lockedAdvice:"Ask a host to unlock it, then try again.",denied:"A host did not let you in.",deniedAdvice:"If that is a mistake, ask a host to admit you, then try again.",removed:"You were removed from the room.",removedAdvice:"Ask the host before you join again.",full:"The room is full.",fullAdvice:"Try again when somebody has left.",notOpen:"The room is not open.",notOpenAdvice:"The call has not begun, or it is over. Try again later.",linkOver:"This link no longer works.",linkOverAdvice:"It has expired or was revoked. Ask a host for a new one.",notJoined:"The room could not be joined.",refused:"The server did not let you in.",unreachable:"The server cannot be reached.",unreachableAdvice:"Check your connection and whether the server runs, then try again.",slow:"The server took too long to answer.",slowAdvice:"Check your connection, then try again.",mediaFailed:"The media connection failed.",mediaFailedAdvice:"A firewall may block the media ports. Try another network.",elsewhere:"You joined from somewhere else.",elsewhereAdvice:"You can be in a room only once, so the call goes on in the other tab or device.",closed:"The room was closed.",closedAdvice:"Everybody has left it. You can open it again by joining.",shutdown:"The server is going down.",shutdownAdvice:"Join again in a moment.",lost:"The connection was lost.",lostAdvice:"Check your network, or wait for the server to come back.",left:"You left the room.",leftAdvice:"The room \u201C{room}\u201D stays open while others are in it.",joinAgain:"Join again",startPage:"Start page",rejoining:"Joining again\u2026",rejoiningIn:"Joining again in {seconds} s.",notLoaded:"A part of this page could not be loaded.",notLoadedAdvice:"Check your connection, then load the page again.",loadAgain:"Load again"};var Qe=x(ge,{de:()=>import("./part-4PB5FJXM.js"),es:()=>import("./part-4W5QJZYW.js"),zh:()=>import("./part-CGGQBYTY.js"),ar:()=>import("./part-TRLIN2HZ.js")});var ke={screenRefused:"Screen sharing was not allowed.",screenRefusedAdvice:"Choose a screen or window to share it.",cameraRefused:"The browser may not use your camera.",cameraMissing:"No camera was found.",cameraBusy:"Your camera is busy.",cameraFailed:"Your camera did not start.",microphoneRefused:"The browser may not use your microphone.",microphoneMissing:"No microphone was found.",microphoneBusy:"Your microphone is busy.",microphoneFailed:"Your microphone did not start.",speakerRefused:"The browser may not use your speaker.",speakerMissing:"No speaker was found.",speakerBusy:"Your speaker is busy.",speakerFailed:"Your speaker did not start.",screenMissing:"No screen was found.",screenBusy:"Your screen is busy.",screenFailed:"Your screen did not start.",refusedAdvice:"Allow it with the icon in the address bar. You can join without it.",missingAdvice:"Plug one in, or join without it.",busyAdvice:"Close the program that uses it, then try again.",failedAdvice:"{reason} You can go on without it.",noDevices:"This browser offers no camera or microphone.",noDevicesAdvice:"You can still watch, listen and chat.",insecure:"Camera and microphone need a secure address.",insecureAdvice:"Open this page over https, or on the machine itself as http://localhost. You can still watch, listen and chat.",systemDefault:"System default",tokenRefused:"The server refused a token.",httpStatus:"It answered with HTTP status {status}."};var Ze=x(ke,{de:()=>import("./part-DLCGDA5O.js"),es:()=>import("./part-QPF35S26.js"),zh:()=>import("./part-BSVTMW4C.js"),ar:()=>import("./part-BWEL4OZT.js")});function et(i){try{let e=i.trim().split(".")[1]??"",t=Uint8Array.from(atob(e.replace(/-/g,"+").replace(/_/g,"/")),n=>n.charCodeAt(0));return JSON.parse(new TextDecoder().decode(t))??{}}catch{return{}}}function ve(i){let e=et(i).video?.room;return typeof e=="string"&&e!==""?e:void 0}var tt=200;function ye(i,e,t){let n=[...i];for(let s of[...e].sort((o,a)=>Number(o.offset??0)-Number(a.offset??0))){let o=ce(s);o!==void 0&&(n=n.filter(l=>l.system||!o(l)));let a=de(s,t);if(a===void 0)continue;n.some(({identity:l,sentAt:m,text:g})=>l===a.identity&&m===a.sentAt&&g===a.text)||n.splice($(n,a),0,{...a,guest:s.guest===!0,system:s.system===!0})}return n.slice(-tt)}var nt=10*6e4,it=1440*6e4,j=class{constructor(e,t,n){this.events=n;this.host=t===void 0?void 0:new S(t),this.hostRoom=ve(t??""),this.seat=new P(e,{batch:s=>this.take(s),presence:s=>this.become(s)}),this.seat.enter(this.name)}events;lines=[];counts=ae;standing={kind:"watching"};presence="joining";name=I("name")??"";seat;host;hostRoom;asksWhenJoined=!1;get isHost(){return this.host!==void 0}setName(e){this.name=e,F("name",e),this.seat.enter(e)}enterIfRefused(){this.presence==="refused"&&this.seat.enter(this.name)}say(e){return this.seat.say(e)}like(){this.seat.like()}ask(){let{standing:e}=this;e.kind==="invited"?this.goIn(e.invitation):this.name===""||this.presence==="joining"?this.asksWhenJoined=!0:this.seat.ask(e.kind==="watching").catch(()=>this.events.note(d("notThrough")))}async deleteLine({identity:e,guest:t,sentAt:n}){await this.moderate("POST","deletions",{who:e,guest:t,at:n})}async mute({identity:e,guest:t}){await this.moderate("PUT","restraints",{who:e,guest:t,forMs:nt})}async ban({identity:e,guest:t}){await this.moderate("PUT","restraints",{who:e,guest:t,out:!0,forMs:it}),await this.moderate("POST","deletions",{who:e,guest:t})}async lift({identity:e,guest:t}){await this.moderate("PUT","restraints",{who:e,guest:t,forMs:0})}close(){this.seat.close()}async moderate(e,t,n){await this.host?.ask(e,`/v1/rooms/${encodeURIComponent(this.hostRoom??this.seat.room)}/live/${t}`,n)}become(e){this.presence=e,e==="joined"&&this.asksWhenJoined&&this.name!==""&&(this.asksWhenJoined=!1,this.ask()),this.events.changed()}take(e){let{messages:t=[]}=e,n=this.seat.identity,s=this.counts.likes;if(this.counts=he(this.counts,e),t.length===0&&s===this.counts.likes)return;this.lines=ye(this.lines,t,n);let o=t.flatMap(a=>ue(a)??[]);this.standAt(o.reduce((a,c)=>le(a,c,n,Date.now()),this.standing)),this.events.changed()}standAt(e){let t=this.standing;if(this.standing=e,t.kind===e.kind)return;t.kind==="asked"&&e.kind==="watching"&&e.declined===!0?this.events.note(d("declined")):e.kind==="asked"?this.events.note(""):t.kind==="asked"&&e.kind==="invited"&&this.goIn(e.invitation)}goIn(e){this.events.invited({room:this.seat.room,name:this.name,ticket:()=>this.seat.accept(e)})}};var ot=12;function Pn({chat:i}){v(()=>H(z),[]);let[e]=k(i.name===""),t={banned:d("youAreBanned"),refused:d("chatRefused"),joining:void 0,joined:void 0}[i.presence];return r("section",{class:"talk","aria-label":d("chat"),children:[r(Z,{chat:i}),t!==void 0&&r("p",{class:"talk-problem",role:"alert",children:t}),t===void 0&&(i.name===""?r(rt,{chat:i}):r(at,{chat:i,takesFocus:e}))]})}function Ln({chat:i,canAsk:e}){let[t,n]=k([]),{kind:s}=i.standing,o=()=>{i.like(),matchMedia("(prefers-reduced-motion: reduce)").matches||n([...t.slice(1-ot),Math.random()])},a=()=>{i.ask(),document.querySelector(".talk-name input")?.focus()};return r(w,{children:[r("button",{type:"button",class:"quiet like","aria-label":d("like",{count:i.counts.likes}),onClick:o,children:[r(y,{name:"heart"}),i.counts.likes,t.map(c=>r("span",{class:"heart",style:{"--drift":`${Math.round(c*60-30)}px`},children:r(y,{name:"heart"})},c))]}),r("button",{type:"button",class:s==="invited"?"primary":"quiet",hidden:!e,onClick:a,children:[r(y,{name:"hand"}),d(s)]})]})}function rt({chat:i}){let e=f(null);return r("form",{class:"chat-form talk-name",onSubmit:n=>{n.preventDefault();let s=G(e.current?.value??"");s!==""&&i.setName(s)},children:[r("input",{ref:e,type:"text",autocomplete:"name",maxLength:256,required:!0,placeholder:d("yourName"),"aria-label":d("yourName"),dir:"auto"}),r("button",{type:"submit",class:"primary",children:d("joinChat")})]})}function at({chat:i,takesFocus:e}){let t=f(null),[n,s]=k("");v(()=>{e&&t.current?.focus()},[]);let o=async c=>{c.preventDefault();let l=t.current,m=K(l?.value??"");if(!(l===null||m===void 0)){l.value="";try{await i.say(m),s("")}catch(g){l.value||=m,s(L(g,"Muted")?d("youAreMuted"):d("notSent"))}}},a=c=>{W(c,X())&&o(c)};return r(w,{children:[n!==""&&r("p",{class:"talk-problem",role:"alert",children:n}),r("form",{class:"chat-form",onSubmit:c=>{o(c)},children:[r("textarea",{ref:t,rows:1,maxLength:2e3,placeholder:d("message"),"aria-label":d("message"),dir:"auto",onKeyDown:a}),r("button",{type:"submit",class:"primary square","data-icon":"send","aria-label":d("send"),title:d("send"),children:r(y,{name:"send"})})]})]})}export{j as Chat,Ln as ChatButtons,Pn as ChatPanel};
