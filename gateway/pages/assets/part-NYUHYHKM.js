import{a as J}from"./part-NOPIZUOC.js";import{b as K,c as $}from"./part-KK2JDH25.js";import{a as W,b as X,c as x}from"./part-VXGEM3NA.js";import{b}from"./part-UL5S6TN4.js";import"./part-4UJDSZC7.js";import{a as j,b as F,d as q,g as D}from"./part-KVC5CCIP.js";import{b as H}from"./part-5R3MSNJM.js";import{b as w,d as v,g as y,h as k,j as o}from"./part-CZ65TYKO.js";import{f as U}from"./part-JLCURFXP.js";import"./part-PBE4OPS7.js";function Y(i,e){let t=i.length;for(;t>0&&(i[t-1]?.sentAt??0)>e.sentAt;)t-=1;return t}function G(i){let e=[],t=0;for(let n of i.matchAll(/https?:\/\/(\([^\s<>"()]*\)|[^\s<>"()、。，！？（）])+/gi)){let s=n[0].replace(/[.,;:!?\]']+$/,"");URL.canParse(s)&&(n.index>t&&e.push({text:i.slice(t,n.index),href:void 0}),e.push({text:s,href:s}),t=n.index+s.length)}return t<i.length&&e.push({text:i.slice(t),href:void 0}),e}function V(i){let e=i.trim().slice(0,2e3);return e===""?void 0:e}function z(i){let e="",t=0;for(let n of i.trim().replace(/\s+/g," ")){if(t+=new TextEncoder().encode(n).length,t>256)break;e+=n}return e}var Q={chat:"Chat",messages:"Messages",noMessages:"No messages yet. Everybody who watches can read them.",announcement:"Announcement",yourName:"Your name",joinChat:"Chat",message:"Message",send:"Send",notSent:"The message was not sent. Try again.",youAreMuted:"A host has muted you for a while.",youAreBanned:"A host has removed you from the chat.",chatRefused:"This link no longer opens the chat.",like:{other:"Like: {count}"},moderate:"Moderate the message of {name}",delete:"Delete",mute:"Mute for 10 min",ban:"Ban",undo:"Undo",deleted:"The message was deleted.",muted:"{name} is muted.",banned:"{name} is banned.",lifted:"{name} can write again.",watching:"Ask to join",asked:"Cancel request",invited:"Join now",declined:"Not this time: the host did not let you in.",notThrough:"That did not get through. Try again.",invitedIn:"You are invited in.",everybodySees:"Everybody who watches {room} will see and hear you.",joinCall:"Join the call",keepWatching:"Keep watching",joining:"Joining\u2026",tryAgain:"Try again",invitationOver:"The invitation is no longer valid.",askAgain:"Keep watching, and ask to join again.",watchingAgain:"You are watching again.",endedWatchingAgain:"{reason} You are watching again."};var c=D(Q,{de:()=>import("./part-K43JY4GU.js"),es:()=>import("./part-3345CDFK.js"),zh:()=>import("./part-UX3DSIZA.js"),ar:()=>import("./part-VVNZOOKO.js")});var Z=`/* The chat of the watch page. A call's style may be on the page too, so its classes are ruled out by \`.watch\`. */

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
`;var ke=60;function ee({chat:i}){let e=k(null),t=k(!0),[n,s]=v(),[r,d]=v(),a=k(i.lines);n===void 0&&(a.current=i.lines),y(()=>{let u=a.current.at(-1)?.local===!0;e.current!==null&&(t.current||u)&&(e.current.scrollTop=e.current.scrollHeight)},[a.current,r]),y(()=>{if(n===void 0)return;let u=({key:g})=>{g==="Escape"&&(e.current?.querySelector("[aria-expanded=true]")?.focus(),s(void 0))},h=({target:g})=>{g instanceof Element&&g.closest(".talk-line button")||s(void 0)};return document.addEventListener("keydown",u),document.addEventListener("click",h,!0),()=>{document.removeEventListener("keydown",u),document.removeEventListener("click",h,!0)}},[n]);let m=({currentTarget:{scrollHeight:u,scrollTop:h,clientHeight:g}})=>{t.current=u-h-g<ke},l=(u,h)=>{s(void 0),e.current?.focus(),u.then(()=>d(h),g=>d({text:X(g).title}))},p=r?.restrained;return o(w,{children:[o("div",{class:"talk-log",ref:e,role:"log","aria-label":c("messages"),tabIndex:0,onScroll:m,children:[a.current.length===0&&o("p",{class:"talk-empty",children:c("noMessages")}),a.current.map(u=>o("div",{class:"talk-line",children:[o(ve,{line:u}),i.isHost&&!u.system&&o("button",{type:"button",class:"plain","aria-label":c("moderate",{name:u.name}),"aria-expanded":n===u,onClick:()=>s(n===u?void 0:u),children:o(b,{name:"more"})}),n===u&&o(ye,{chat:i,line:u,act:l})]},u.id))]}),o("div",{class:"talk-outcome",role:"status",children:[r?.text,p&&o("button",{type:"button",class:"quiet",onClick:()=>l(i.lift(p),{text:c("lifted",{name:p.name})}),children:c("undo")})]})]})}function ve({line:i}){let e=i.system?c("announcement"):i.name,t=G(i.text).map(({text:n,href:s})=>s===void 0?n:o("a",{href:s,target:"_blank",rel:"noopener noreferrer nofollow",children:n},s));return o("p",{class:i.system?"talk-system":void 0,title:new Date(i.sentAt).toLocaleTimeString(q(),{timeStyle:"short"}),children:[o("bdi",{class:i.local?"talk-sender talk-own":"talk-sender",children:e})," ",o("bdi",{children:t})]})}function ye({chat:i,line:e,act:t}){let n=k(null);y(()=>n.current?.querySelector("button")?.focus(),[]);let{name:s}=e;return o("div",{class:"talk-actions",ref:n,children:[o("button",{type:"button",class:"quiet",onClick:()=>t(i.deleteLine(e),{text:c("deleted")}),children:c("delete")}),!e.local&&o(w,{children:[o("button",{type:"button",class:"quiet",onClick:()=>t(i.mute(e),{text:c("muted",{name:s}),restrained:e}),children:c("mute")}),o("button",{type:"button",class:"quiet",onClick:()=>t(i.ban(e),{text:c("banned",{name:s}),restrained:e}),children:c("ban")})]})]})}function te(i=globalThis.WebSocket){if(i===void 0)throw new Error("There is no WebSocket here: give platform() one, such as that of the package ws.");return{fetch:(e,t)=>fetch(e,{...t,signal:AbortSignal.timeout?.(35e3)}),socket:(e,t)=>Object.assign(new i(e,t),{onerror:()=>{}}),now:()=>Date.now(),random:()=>Math.random(),after:(e,t)=>{let n=setTimeout(t,e);return()=>clearTimeout(n)}}}var be=500,we=3e4;function R(i,e){return e*Math.min(we,be*2**Math.min(i,16))}var xe=["send","schedule"],Se=["pull","sync","revisionsGet","conversationList","threadList","scheduledList","search"],S=class{constructor(e=0,t=1){this.perSecond=e;this.burst=t;this.tokens=t}perSecond;burst;tokens;filledAt=0;wait(e,t=0){return this.perSecond===0?0:(this.fill(e),Math.max(0,Math.ceil((t+1-this.tokens)*1e3/this.perSecond)))}take(e){this.fill(e),this.tokens=Math.max(0,this.tokens-1)}fill(e){let t=Math.max(0,e-this.filledAt);this.tokens=Math.min(this.burst,this.tokens+t*this.perSecond/1e3),this.filledAt=e}},E=class{frames;sends;pulls;constructor(e={}){this.frames=new S(e.framesPerSecond,e.framesBurst),this.sends=new S(e.sendsPerSecond,e.sendsBurst),this.pulls=new S(e.pullsPerSecond,e.pullsBurst??e.pullsPerSecond)}wait(e,t,n){let s=r=>r?.wait(n,t?Math.floor(r.burst/2):0)??0;return Math.max(s(this.frames),s(this.bucketOf(e)))}take(e,t){this.frames.take(t),this.bucketOf(e)?.take(t)}bucketOf(e){return xe.some(t=>t in e)?this.sends:Se.some(t=>t in e)?this.pulls:void 0}};function P(i){return i===void 0?0:Number(i)}var Ee="stoa.im.v1.json",Me=50,Te=2e3,Ae=1e4,ne=25e3,Le=5e3,Re=512,_=32,re=2**31-1,Pe=1011,ie=200,_e=5,se=6e4,Ne=1e4,Ce={4400:"broken",4403:"disabled",4409:"replaced"},Oe=4401,Be=4429,Ie=4430,je=4503,f=class extends Error{constructor(t,n,s){super(s);this.code=t;this.errorName=n}code;errorName};var M=class{constructor(e,t,n,s){this.host=e;this.url=t;this.tokens=n;this.events=s}host;url;tokens;events;state={kind:"idle"};socket;session;rid=0;handled=0;acked=0;tries=0;heardAt=0;inFlightMax=_;frameBytesMax=Number.POSITIVE_INFINITY;rates=new E;closing;tokenRefused=!1;waiting=[];flying=new Map;timers=new Map;start(){this.state.kind==="connecting"||this.state.kind==="online"||(this.state.kind!=="suspended"&&(this.session=void 0),this.tries=0,this.comeBack(0))}end(e="closed"){for(let s of this.timers.values())s();this.timers.clear();let{socket:t}=this;this.socket=void 0,t?.close(1e3),this.become({kind:"ended",reason:e});let n=new f(0,"Ended","The connection ended.");for(let s of[...this.flying.values(),...this.waiting.splice(0)])s.fail(n);this.flying.clear()}ask(e,t=!1){return this.enqueue(e,t,!1)}askInBackground(e){return this.enqueue(e,!1,!0)}tell(e){this.state.kind==="online"&&oe(e)<=this.frameBytesMax&&this.put(this.nextRid(),e)}hurry(){this.state.kind==="connecting"&&this.socket===void 0&&this.comeBack(0)}suspend(){this.state.kind!=="ended"&&(this.hangUp(),this.cancel("reconnect"),this.become({kind:"suspended"}))}reconnect(){this.state.kind!=="connecting"&&this.state.kind!=="online"||(this.hangUp(),this.tries=0,this.comeBack(0))}settleSend(e,t){let n=({body:r})=>r.send?.cmid===e,s=[...this.flying.values(),...this.waiting].find(n);s!==void 0&&(this.waiting.includes(s)?this.waiting.splice(this.waiting.indexOf(s),1):this.flying.delete(s.rid),t instanceof Error?s.fail(t):s.done(t),queueMicrotask(()=>this.flow()))}hangUp(){let{socket:e}=this;this.forgetSocket(),e?.close()}enqueue(e,t,n){return new Promise((s,r)=>{if(this.state.kind==="ended")return r(new f(0,"Ended","The connection ended."));if(this.waiting.length+this.flying.size>=Re)return r(new f(0,"TooMuch","Too much waits to be sent."));this.waiting.push({body:e,rid:0,stubborn:t,isBackground:n,recipient:Fe(e),repeats:0,done:d=>s(d),fail:r}),this.flow()})}comeBack(e){this.become({kind:"connecting",tries:this.tries}),this.later("reconnect",e,()=>{this.open()})}async open(){this.tries+=1;let e;try{e=await this.tokens(this.tokenRefused)}catch{this.state.kind==="connecting"&&this.comeBack(R(this.tries,this.host.random()));return}if(!(this.state.kind!=="connecting"||this.socket!==void 0)){if(e===void 0)return this.end("loggedOut");this.tokenRefused=!1,this.dial(e.token,e.device)}}dial(e,t){let n=this.host.socket(`${this.url}/im/v1/ws`,Ee);this.socket=n,this.closing=void 0,n.onopen=()=>{if(n!==this.socket)return;let s=this.session===void 0?{}:{resume:{session:this.session,push:String(this.handled)}};this.put(this.nextRid(),{connect:{token:e,device:t,platform:"PLATFORM_WEB",...s}})},n.onmessage=({data:s})=>{n===this.socket&&typeof s=="string"&&this.hear(s)},n.onclose=({code:s})=>{n===this.socket&&this.lost(s)},this.later("watch",ne,()=>this.drop())}drop(){let{socket:e}=this;this.lost(0),e?.close()}forgetSocket(){this.socket=void 0;for(let t of["watch","ack","renew","steady"])this.cancel(t);let e=[...this.flying.values()].sort((t,n)=>t.rid-n.rid);this.flying.clear(),this.waiting.unshift(...e)}lost(e){this.forgetSocket();let t=Ce[e];if(t!==void 0)return this.end(t);e===Oe&&(this.tokenRefused=!0),e===Ie&&(this.session=void 0),e===Be&&(this.tries=Math.max(this.tries,4));let n=this.closing?.reconnectWithinMs;if(n!==void 0&&this.tries<=1)return this.comeBack(this.host.random()*n);this.comeBack(e===je&&this.tries<=1?0:R(this.tries,this.host.random()))}hear(e){this.heardAt=this.host.now();let t;try{t=JSON.parse(e)}catch{return this.end("broken")}this.take(t)}take(e){if(e.batch!==void 0){for(let n of e.batch.frames??[])this.take(n);return}if(e.rid)return this.answered(e.rid,e);e.closing!==void 0&&(this.closing=e.closing),this.events.push(e);let t=P(e.push);t>this.handled&&(this.handled=t),this.handled-this.acked>=Me&&this.ack()}answered(e,t){if(t.connected!==void 0)return this.entered(t.connected);let n=this.flying.get(e);n!==void 0&&(this.flying.delete(e),t.error!==void 0?this.refused(n,t.error):n.done(qe(t)),this.flow())}refused(e,t){if(!(t.retryAfterMs!==void 0||t.unknown===!0&&e.stubborn)||!e.stubborn&&e.repeats>=_e)return e.fail(new f(t.code??0,t.name??"",t.message??"The server refused."));e.repeats+=1;let s=this.nextRid();e.rid=s,this.flying.set(s,e);let r=Math.max(t.retryAfterMs??0,ie)+this.host.random()*ie;this.host.after(r,()=>{this.flying.get(s)===e&&this.state.kind==="online"&&this.put(s,e.body)})}entered(e){e.resumed!==!0&&(this.handled=0,this.acked=0),this.session=e.session,this.inFlightMax=Math.min(_,e.limits?.requestsInFlight??_),this.frameBytesMax=e.limits?.frameBytes??Number.POSITIVE_INFINITY,this.rates=new E(e.limits),this.become({kind:"online"}),this.later("steady",Le,()=>this.tries=0),this.watch(e.pingEveryMs??ne),this.ackSoon();let t=P(e.tokenExpiresAt)*1e3;t>0&&this.renewAt(t),this.events.connected(e),this.flow()}watch(e){this.later("watch",Math.min(e,this.heardAt+e-this.host.now()),()=>{if(this.host.now()-this.heardAt<e)return this.watch(e);this.tell({ping:{}});let t=this.host.now();this.later("watch",Ae,()=>this.heardAt<t?this.drop():this.watch(e))})}renewAt(e){this.later("renew",Math.max(Ne,e-se-this.host.now()),()=>{this.renew()})}async renew(){try{let e=await this.tokens(!0);if(e===void 0)return this.end("loggedOut");await this.ask({renew:{token:e.token}}),this.renewAt(De(e.token)??this.host.now()+5*se)}catch{}}ackSoon(){this.later("ack",Te,()=>{this.ack(),this.ackSoon()})}ack(){this.handled!==this.acked&&(this.acked=this.handled,this.tell({ack:{push:String(this.handled)}}))}flow(){for(;this.state.kind==="online"&&this.waiting.length>0&&this.flying.size<this.inFlightMax;){let e=this.takeNext();if(e===void 0)return;let t=oe(e.body);if(t>this.frameBytesMax){e.fail(new f(Pe,"RequestTooLarge",`The request has ${t} bytes, and a frame at most ${this.frameBytesMax}.`));continue}e.rid=this.nextRid(),this.flying.set(e.rid,e),this.put(e.rid,e.body)}}takeNext(){let e=new Set([...this.flying.values()].map(({recipient:a})=>a)),t=this.waiting.filter(({recipient:a})=>a===void 0||!e.has(a)),n=this.host.now(),s=({body:a,isBackground:m})=>this.rates.wait(a,m,n),r=t.filter(a=>s(a)===0),d=r.find(({isBackground:a})=>!a)??r[0];return d!==void 0?this.waiting.splice(this.waiting.indexOf(d),1):t.length>0&&this.later("flow",Math.min(...t.map(s)),()=>this.flow()),d}put(e,t){this.rates.take(t,this.host.now()),this.socket?.send(JSON.stringify({rid:e,...t}))}nextRid(){return this.rid=this.rid>=re?1:this.rid+1,this.rid}become(e){this.state=e,this.events.state(e)}later(e,t,n){this.cancel(e),this.timers.set(e,this.host.after(t,n))}cancel(e){this.timers.get(e)?.(),this.timers.delete(e)}};function oe(i){return new TextEncoder().encode(JSON.stringify({rid:re,...i})).length}function Fe(i){let e=i.send;return e===void 0?void 0:e.conversation??e.user}function qe(i){for(let e of Object.values(i))if(typeof e=="object")return e;return{}}function De(i){try{let e=(i.split(".")[1]??"").replace(/-/g,"+").replace(/_/g,"/"),{exp:t}=JSON.parse(atob(e));return t===void 0?void 0:t*1e3}catch{return}}var T="stoa.ask",C="stoa.ask.back",Ue="stoa.invited",ae="stoa.declined",He=5*6e4,We=10*6e4,de={epoch:0,audience:0,likes:0};function ce(i,e){let t=i.content?.text?.text?.slice(0,2e3);if(t===void 0||t==="")return;let{sender:n="",name:s="",at:r=0}=i;return{id:`live ${n} ${r} ${i.offset??0}`,identity:n,name:s===""?n:s,local:n===e&&i.guest===!0,text:t,sentAt:Number(r)}}function ue(i){let{kind:e,data:t}=i.content?.custom??{},n=Number(i.at??0),{sender:s="",name:r=""}=i;if(e===T||e===C)return i.guest!==!0?void 0:{kind:e===T?"asked":"withdrew",identity:s,name:r===""?"Somebody":r,at:n};if(i.system!==!0||e!==Ue&&e!==ae)return;let d=O(t);if(typeof d.identity=="string")return e===ae?{kind:"declined",identity:d.identity,at:n}:typeof d.invitation=="string"?{kind:"invited",identity:d.identity,invitation:d.invitation,at:n}:void 0}function he(i,e,t,n){return e.identity!==t?i:e.kind==="asked"&&e.at+We>n?{kind:"asked"}:e.kind==="invited"&&e.at+He>n?{kind:"invited",invitation:e.invitation}:{kind:"watching",declined:e.kind==="declined"}}function le(i,e){let t=Number(e.epoch??0);if(t<i.epoch)return i;let n=Number(e.likes??0);return{epoch:t,audience:Number(e.audience??0),likes:t===i.epoch?Math.max(i.likes,n):n}}function O(i){try{let e=Uint8Array.from(atob(i??""),n=>n.charCodeAt(0)),t=JSON.parse(new TextDecoder().decode(e));return typeof t=="object"&&t!==null?{...t}:{}}catch{return{}}}function me(i){return{url:B(),token:i.trim()}}function B(){return H().replace(/^http/,"ws")}var Xe=500,Je=100,Ke=1e4,A=class{constructor(e,t){this.place=e;this.events=t}place;events;pass;link;likes=0;likesTimer;joinTimer;get room(){return this.pass?.room??""}get identity(){return this.pass?.identity??""}enter(e){this.close();let t=!1,n=async r=>{let d=r||!t?await this.getPass(e):this.pass;return t=!0,d===void 0&&this.events.presence("refused"),d&&{token:d.token,device:"watch"}},s=new M(te(),B(),n,{state:({kind:r})=>r==="connecting"&&this.events.presence("joining"),connected:()=>{this.join(s)},push:({live:r,liveEnded:d})=>{r!==void 0&&this.events.batch(r),d!==void 0&&this.joinLater(s,d.removed===!0)}});this.link=s,s.start()}async say(e){await this.send({text:{text:e}})}async ask(e){let t=e?"asks to join":"does not ask to join any more";await this.send({custom:{kind:e?T:C,summary:t}})}like(){this.likes=Math.min(Je,this.likes+1),this.likesTimer??=setTimeout(()=>{this.likesTimer=void 0,this.link?.tell({liveLike:{room:this.room,count:this.likes}}),this.likes=0},Xe)}async accept(e){let t=`/v1/rooms/${encodeURIComponent(this.room)}/invitations/accept`,n=await pe(new x(this.pass?.token??"").ask("POST",t,{invitation:e}));return n&&me(n.token)}close(){clearTimeout(this.joinTimer),this.link?.end(),this.link=void 0}async send(e){if(this.link===void 0)throw new Error("no seat was taken");try{await this.link.ask({liveSend:{room:this.room,content:e}})}catch(t){throw L(t,"Muted")&&this.keepPass(()=>localStorage),t}}async getPass(e){let t=U(`/v1/streams/${encodeURIComponent(this.place.stream)}/pass`,this.place.signature),n=await pe(new x(this.pass?.token??this.keptPass()).ask("POST",t,{name:e}));if(n!==void 0)return this.pass=n,this.keepPass(()=>sessionStorage),this.pass}async join(e){clearTimeout(this.joinTimer);try{let{state:t}=await e.ask({liveJoin:{room:this.room}});if(e!==this.link)return;this.events.batch(t??{}),this.events.presence("joined")}catch(t){this.joinLater(e,L(t,"Banned"))}}joinLater(e,t){e!==this.link||e.state.kind==="ended"||(t&&this.keepPass(()=>localStorage),this.events.presence(t?"banned":"joining"),clearTimeout(this.joinTimer),this.joinTimer=setTimeout(()=>{this.join(e)},Ke))}keptPass(){let e=`stoa.pass.${this.place.stream}`;try{return sessionStorage.getItem(e)??localStorage.getItem(e)??""}catch{return""}}keepPass(e){try{e().setItem(`stoa.pass.${this.place.stream}`,this.pass?.token??"")}catch{}}};async function pe(i){try{return await i}catch(e){if(e instanceof W&&e.status>=400&&e.status<500&&e.status!==429)return;throw e}}function L(i,e){return i instanceof f&&i.errorName===e}var $e=200,Ye="stoa.deleted";function fe(i,e,t){let n=[...i];for(let s of[...e].sort((r,d)=>Number(r.offset??0)-Number(d.offset??0))){let{kind:r,data:d}=s.content?.custom??{};if(s.system===!0&&r===Ye){let{who:l,guest:p,at:u}=O(d);n=n.filter(h=>h.system||h.identity!==l||h.guest!==p||u!==0&&u!==h.sentAt)}let a=ce(s,t);if(a===void 0)continue;n.some(({identity:l,sentAt:p,text:u})=>l===a.identity&&p===a.sentAt&&u===a.text)||n.splice(Y(n,a),0,{...a,guest:s.guest===!0,system:s.system===!0})}return n.slice(-$e)}var Ge=10*6e4,Ve=1440*6e4,I=class{constructor(e,t,n){this.events=n;this.host=t===void 0?void 0:new x(t),this.seat=new A(e,{batch:s=>this.take(s),presence:s=>this.become(s)}),this.seat.enter(this.name)}events;lines=[];counts=de;standing={kind:"watching"};presence="joining";name=j("name")??"";seat;host;asksWhenJoined=!1;get isHost(){return this.host!==void 0}setName(e){this.name=e,F("name",e),this.seat.enter(e)}say(e){return this.seat.say(e)}like(){this.seat.like()}ask(){let{standing:e}=this;e.kind==="invited"?this.goIn(e.invitation):this.name===""||this.presence==="joining"?this.asksWhenJoined=!0:this.seat.ask(e.kind==="watching").catch(()=>this.events.note(c("notThrough")))}async deleteLine({identity:e,guest:t,sentAt:n}){await this.moderate("POST","deletions",{who:e,guest:t,at:n})}async mute({identity:e,guest:t}){await this.moderate("PUT","restraints",{who:e,guest:t,forMs:Ge})}async ban({identity:e,guest:t}){await this.moderate("PUT","restraints",{who:e,guest:t,out:!0,forMs:Ve}),await this.moderate("POST","deletions",{who:e,guest:t})}async lift({identity:e,guest:t}){await this.moderate("PUT","restraints",{who:e,guest:t,forMs:0})}close(){this.seat.close()}async moderate(e,t,n){await this.host?.ask(e,`/v1/rooms/${encodeURIComponent(this.seat.room)}/live/${t}`,n)}become(e){this.presence=e,e==="joined"&&this.asksWhenJoined&&this.name!==""&&(this.asksWhenJoined=!1,this.ask()),this.events.changed()}take(e){let{messages:t=[]}=e,n=this.seat.identity,s=this.counts.likes;if(this.counts=le(this.counts,e),t.length===0&&s===this.counts.likes)return;this.lines=fe(this.lines,t,n);let r=t.flatMap(d=>ue(d)??[]);this.standAt(r.reduce((d,a)=>he(d,a,n,Date.now()),this.standing)),this.events.changed()}standAt(e){let t=this.standing;if(this.standing=e,t.kind===e.kind)return;t.kind==="asked"&&e.kind==="watching"&&e.declined===!0?this.events.note(c("declined")):e.kind==="asked"?this.events.note(""):t.kind==="asked"&&e.kind==="invited"&&this.goIn(e.invitation)}goIn(e){this.events.invited({room:this.seat.room,name:this.name,ticket:()=>this.seat.accept(e)})}};var Qe=12;function en({chat:i}){y(()=>J(Z),[]);let[e]=v(i.name===""),t={banned:c("youAreBanned"),refused:c("chatRefused"),joining:void 0,joined:void 0}[i.presence];return o("section",{class:"talk","aria-label":c("chat"),children:[o(ee,{chat:i}),t!==void 0&&o("p",{class:"talk-problem",role:"alert",children:t}),t===void 0&&(i.name===""?o(Ze,{chat:i}):o(et,{chat:i,takesFocus:e}))]})}function tn({chat:i,canAsk:e}){let[t,n]=v([]),{kind:s}=i.standing,r=()=>{i.like(),matchMedia("(prefers-reduced-motion: reduce)").matches||n([...t.slice(1-Qe),Math.random()])},d=()=>{i.ask(),document.querySelector(".talk-name input")?.focus()};return o(w,{children:[o("button",{type:"button",class:"quiet like","aria-label":c("like",{count:i.counts.likes}),onClick:r,children:[o(b,{name:"heart"}),i.counts.likes,t.map(a=>o("span",{class:"heart",style:{"--drift":`${Math.round(a*60-30)}px`},children:o(b,{name:"heart"})},a))]}),o("button",{type:"button",class:s==="invited"?"primary":"quiet",hidden:!e,onClick:d,children:[o(b,{name:"hand"}),c(s)]})]})}function Ze({chat:i}){let e=k(null);return o("form",{class:"chat-form talk-name",onSubmit:n=>{n.preventDefault();let s=z(e.current?.value??"");s!==""&&i.setName(s)},children:[o("input",{ref:e,type:"text",autocomplete:"name",maxLength:256,required:!0,placeholder:c("yourName"),"aria-label":c("yourName"),dir:"auto"}),o("button",{type:"submit",class:"primary",children:c("joinChat")})]})}function et({chat:i,takesFocus:e}){let t=k(null),[n,s]=v("");y(()=>{e&&t.current?.focus()},[]);let r=async a=>{a.preventDefault();let m=t.current,l=V(m?.value??"");if(!(m===null||l===void 0)){m.value="";try{await i.say(l),s("")}catch(p){m.value||=l,s(L(p,"Muted")?c("youAreMuted"):c("notSent"))}}},d=a=>{K(a,$())&&r(a)};return o(w,{children:[n!==""&&o("p",{class:"talk-problem",role:"alert",children:n}),o("form",{class:"chat-form",onSubmit:a=>{r(a)},children:[o("textarea",{ref:t,rows:1,maxLength:2e3,placeholder:c("message"),"aria-label":c("message"),dir:"auto",onKeyDown:d}),o("button",{type:"submit",class:"primary square","data-icon":"send","aria-label":c("send"),title:c("send"),children:o(b,{name:"send"})})]})]})}export{I as Chat,tn as ChatButtons,en as ChatPanel};
