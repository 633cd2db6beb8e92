import{b as ke,s as ye}from"./part-TE765TJL.js";import{d as Ce}from"./part-53QHGNOG.js";import{c as q}from"./part-RXPCJSUG.js";import"./part-XL73J7JH.js";import{c as ne,d as be,e as we,f as A,g as se,h as re,j as xe}from"./part-DZIP3DJH.js";import{a as Se}from"./part-A536BZYO.js";import{a as v,b as ve,c as R}from"./part-2HOVOHXM.js";import{a as d}from"./part-RDHMWXNM.js";import{b as le}from"./part-LIA5QLE2.js";import{a as he}from"./part-AYFVZ6KD.js";import"./part-FCIRS5PW.js";import{a as V}from"./part-NOPIZUOC.js";import{d as ge}from"./part-UUFHYQKS.js";import{a as w,b as E,c as G}from"./part-7MAE7CPJ.js";import{a as C,b as T}from"./part-HYPTQDHY.js";import{b as x,d as n}from"./part-O54SZHGL.js";import{d as W,e as fe,f as U,i as S,j as oe}from"./part-ATRLBHLK.js";import"./part-HM7KU333.js";import"./part-4NI57TXM.js";import{f,i as b}from"./part-QJ2TG2G6.js";import"./part-BYHADL6A.js";import"./part-OCTPFBOR.js";import"./part-PKNVFMG7.js";import{b as J}from"./part-JCGCRTYA.js";import{a as pe}from"./part-MAPWR3MI.js";import{c as de,d as me,g as I,j as X,l as ue}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var Ae="stoa.ask",ut="stoa.ask.back",pt="stoa.invited",Pe="stoa.declined",ft="stoa.deleted",gi=5*6e4,Me=10*6e4;function Re(t,e){let i=t.content?.text?.text?.slice(0,2e3);if(i===void 0||i==="")return;let{sender:o="",name:s="",at:r=0}=t;return{id:`live ${o} ${r} ${t.offset??0}`,identity:o,name:s===""?o:s,local:o===e&&t.guest===!0,text:i,sentAt:Number(r),viewer:t.viewer===!0,guest:t.guest===!0}}function Te(t){let{kind:e,data:i}=t.content?.custom??{};if(t.system!==!0||e!==ft)return;let{who:o,guest:s,at:r}=Le(i);return a=>a.identity===o&&(a.guest??!0)===s&&(r===0||r===a.sentAt)}function Ee(t){let{kind:e,data:i}=t.content?.custom??{},o=Number(t.at??0),{sender:s="",name:r=""}=t;if(e===Ae||e===ut)return t.guest!==!0?void 0:{kind:e===Ae?"asked":"withdrew",identity:s,name:r===""?"Somebody":r,at:o};if(t.system!==!0||e!==pt&&e!==Pe)return;let a=Le(i);if(typeof a.identity=="string")return e===Pe?{kind:"declined",identity:a.identity,at:o}:typeof a.invitation=="string"?{kind:"invited",identity:a.identity,invitation:a.invitation,at:o}:void 0}function Le(t){try{let e=Uint8Array.from(atob(t??""),o=>o.charCodeAt(0)),i=JSON.parse(new TextDecoder().decode(e));return typeof i=="object"&&i!==null?{...i}:{}}catch{return{}}}var $=class{constructor(e,i,o){this.twins=i;this.events=o;let{url:s,token:r,room:a,identity:c}=e,l=async u=>u?void 0:{token:r,device:"call"};this.link=new ye(ke(),s,l,{state:()=>{},connected:()=>{this.link.ask({liveJoin:{room:a}}).then(({state:u})=>this.entered(c,u?.messages??[]),()=>this.close())},push:({live:u})=>{if(u!==void 0)for(let h of this.fresh(c,u.messages??[]))this.events.message(h)}}),this.link.start()}twins;events;link;joined=!1;streamed(e){return this.twins.isNew("stream",e)}say(e,i){this.joined&&this.link.state.kind==="online"&&this.link.ask({liveSend:{room:e,content:{text:{text:i}}}}).catch(()=>{})}close(){this.link.end()}entered(e,i){let o=this.fresh(e,i);if(this.joined)for(let s of o)this.events.message(s);else this.events.earlier(o);this.joined=!0}fresh(e,i){let o=[];for(let s of i){let r=Ee(s);r!==void 0&&this.events.signal(r);let a=Te(s);a!==void 0&&(o=o.filter(l=>!a(l)),this.events.deleted(l=>l.sentAt<=Number(s.at??0)&&a(l)));let c=Re(s,e);c!==void 0&&this.twins.isNew("live",c)&&o.push(c)}return o}};var ht=5e3,gt=1e3;function O(t){let{roomAdmin:e,roomRecord:i}=vt(t);return{direct:e===!0||i===!0,admit:e===!0}}var Y=class{constructor(e,i,o,s){this.room=e;this.token=i;this.isCaptured=o;this.changed=s}room;token;isCaptured;changed;audience;mix;isPossible=!1;timer;watched=!1;over=!1;turn=0;async look(){clearTimeout(this.timer);let e=++this.turn,i=!1;try{let o=await this.api().get(this.path("audience")),r=O(this.token()).direct&&(this.watched||A(this.mix)||o.live===!0||o.onAir===!0)?await this.find():void 0;if(e!==this.turn)return;this.audience=o,this.mix=r,this.isPossible=o.mixingDisabled!==!0}catch{i=!0,this.isPossible=!0,this.audience?.live!==!0&&(this.audience={recording:this.isCaptured(),onAir:this.audience?.onAir===!0})}this.over||(this.changed(),this.again(i))}watch(e){this.watched=e,e&&this.look()}async start(e){let i=await this.find();se(i)&&i?.spec?.recording?.names===ne?await this.replace(i,{...e,onAir:!0,recording:{}}):await this.create({...e,onAir:!0}),await this.look()}async startRecording(){let e=await this.find();A(e)?e.spec?.recording===void 0&&await this.change({recording:{}}):await this.create({onAir:!1,layout:"screen",names:!0,recording:{names:ne}}),await this.look()}async stopRecording(){let e=await this.find();if(se(e))return this.stop();A(e)&&await this.change({recording:null}),await this.look()}async change(e){this.mix=await this.api().ask("PATCH",this.path("egress"),e),this.changed()}async stop(){this.mix=await this.api().ask("DELETE",this.path("egress")),await this.look()}async admit(e){await this.api().ask("POST",this.path("invitations"),{identity:e})}async decline(e){await this.api().ask("DELETE",this.path(`invitations/${encodeURIComponent(e)}`))}close(){this.over=!0,clearTimeout(this.timer)}async replace(e,i){let o=()=>this.api().ask("DELETE",this.path(`egress/${e.id}`));try{await this.create(i)}catch(s){if(!(s instanceof w)||s.code!==we)throw s;return await o(),this.create(i)}await o()}async create(e){try{this.mix=await this.api().ask("POST",this.path("egress"),e)}catch(i){throw!(i instanceof w)||i.code!==be?i:new w(i.status,void 0,d("noMixer"),"")}}again(e){clearTimeout(this.timer);let i=this.watched||A(this.mix)&&this.mix.state!=="live",o=e||this.isCaptured()||this.audience?.live===!0||this.audience?.onAir===!0||this.audience?.recording===!0||A(this.mix);(i||o)&&(this.timer=setTimeout(()=>{this.look()},i?gt:ht))}async find(){try{return await this.api().get(this.path("egress"))}catch(e){if(e instanceof w&&e.status===404)return;throw e}}api(){return new G(this.token())}path(e){return`/v1/rooms/${encodeURIComponent(this.room())}/${e}`}};function vt(t){try{let e=(t.split(".")[1]??"").replace(/-/g,"+").replace(/_/g,"/");return JSON.parse(atob(e)).video??{}}catch{return{}}}function N(t,e){t.showDialog(e.title,i=>n(kt,{question:e,close:i}))}function kt({question:t,close:e}){let[i,o]=v(!1),[s,r]=v(!1),[a,c]=v();return n("form",{class:"question",onSubmit:u=>{u.preventDefault(),!s&&(r(!0),t.run(i).then(e,h=>{c(E(h)),r(!1)}))},children:[n("p",{children:t.text}),t.option!==void 0&&n("label",{class:"check",children:[n("input",{type:"checkbox",checked:i,onChange:({currentTarget:u})=>o(u.checked)}),t.option]}),n(T,{problem:a}),n("div",{class:"settings-actions",children:[n("button",{type:"button",class:"quiet",onClick:e,children:pe("cancel")}),n("button",{type:"submit",class:t.danger?"primary leave":"primary","aria-busy":s,children:t.action})]})]})}var yt=100,z=class{asking=new Map;take(e){let{identity:i,at:o}=e;e.kind!=="asked"?this.asking.delete(i):(this.asking.has(i)||this.asking.size<yt)&&this.asking.set(i,{identity:i,name:e.name,at:o})}waiting(e){for(let{identity:i,at:o}of this.asking.values())o+Me<=e&&this.asking.delete(i);return[...this.asking.values()].sort((i,o)=>i.at-o.at)}};var ae=3,bt=1e3,K=class{constructor(e){this.page=e;this.broadcast=new Y(e.name,e.token,e.isCaptured,()=>this.onChange()),this.broadcast.look()}page;broadcast;requests=new z;wasRecording=!1;wasOnAir=!1;isNews=!1;nextLook;lookedAt=-1/0;get isOnAir(){return this.wasOnAir}changed(){let e=()=>{this.nextLook=void 0,this.lookedAt=performance.now(),this.broadcast.look()};this.nextLook??=setTimeout(e,Math.max(0,this.lookedAt+bt-performance.now()))}moved(){this.wasRecording=!1,this.isNews=!1,this.changed()}hear(e){this.requests.take(e),this.page.redraw()}more(){let{audience:e,mix:i,isPossible:o}=this.broadcast;if(!this.rights().direct||!o)return[];let s=()=>N(this.page,{title:d("recordQuestion"),text:d("recordText"),action:d("record"),run:()=>this.setRecording(!0)});return[A(i)&&i.spec?.recording!==void 0?{label:d("stopRecording"),icon:"record",run:()=>this.setRecording(!1)}:{label:d("record"),icon:"record",run:s},{label:d(re(e,i)?"liveStream":"goLive"),icon:"live",run:()=>this.openDialog()}]}mark(){return n(x,{children:[this.wasRecording&&n("span",{class:"recording-mark",role:"img","aria-label":d("recording"),title:d("isRecorded"),children:[n(C,{name:"record"}),n("span",{class:"wide-only",children:d("recording")})]}),this.liveMark()]})}notice(){let e=this.rights().admit?this.requests.waiting(Date.now()):[],i=()=>{this.isNews=!1,this.page.redraw()};return n(x,{children:[this.isNews&&n("p",{class:"banner sharing recording-news",role:"alert",children:[n("span",{children:d("isRecorded")}),n("button",{type:"button",class:"quiet",onClick:i,children:d("ok")})]}),e.length>0&&n("ul",{class:"asking","aria-label":d("askingViewers"),children:[e.slice(0,ae).map(o=>this.request(o)),e.length>ae&&n("li",{class:"banner",children:d("moreAsk",{count:e.length-ae})})]})]})}close(){clearTimeout(this.nextLook),this.broadcast.close()}rights(){return O(this.page.token())}onChange(){let e=this.broadcast.audience?.recording===!0;e!==this.wasRecording&&(this.isNews=e,e||this.page.say(d("recordingStopped")));let i=this.broadcast.audience?.onAir===!0;i&&!this.wasOnAir&&this.rights().direct&&this.page.announce(),this.wasOnAir=i,this.wasRecording=e,this.page.redraw()}async setRecording(e){await(e?this.broadcast.startRecording():this.broadcast.stopRecording()),this.isNews=!1,this.page.announce()}async openDialog(){let{LiveForm:e}=await ue(import("./part-62J7VKTZ.js"));this.page.showDialog(d("liveStream"),()=>n(e,{broadcast:this.broadcast}))}liveMark(){let{audience:e,mix:i,isPossible:o}=this.broadcast,s=()=>{this.openDialog().catch(l=>this.page.say(l.message))},{direct:r}=this.rights();if(!re(e,i))return r&&o&&n("button",{type:"button",class:"quiet wide-only",onClick:s,children:[n(C,{name:"live"}),n("span",{children:d("goLive")})]});let a=d("liveWatching",{number:e?.viewers??0}),c=n(wt,{since:e?.since,viewers:e?.viewers??0});return r?n("button",{type:"button",class:"live-mark",title:a,onClick:s,children:c}):n("span",{class:"live-mark",role:"img",title:a,"aria-label":a,children:c})}request({identity:e,name:i}){let o=s=>()=>{s().catch(r=>this.page.say(r.message))};return n("li",{class:"banner",children:[n("span",{children:d("asksToJoin",{name:i})}),n("button",{type:"button",class:"primary","aria-label":d("acceptName",{name:i}),onClick:o(()=>this.broadcast.admit(e)),children:d("accept")}),n("button",{type:"button",class:"quiet","aria-label":d("declineName",{name:i}),onClick:o(()=>this.broadcast.decline(e)),children:d("decline")})]},e)}};function wt({since:t,viewers:e}){let[i,o]=v(Date.now);return R(()=>{let s=setInterval(()=>o(Date.now()),1e3);return()=>clearInterval(s)},[]),n(x,{children:[n(C,{name:"live"}),n("span",{children:d("live")}),t!==void 0&&n("span",{class:"wide-only",children:xe(i-Number(t))}),t!==void 0&&n("span",{children:["\xB7 ",e.toLocaleString(I())]})]})}var _e=`/* What goes out live: the mark, the dialog, and who asks to come in. */

.live-mark {
  display: inline-flex;
  align-items: center;
  gap: 6px;
  flex: none;
  min-height: 32px;
  padding: 3px 13px;
  border: 0;
  border-radius: 999px;
  background: var(--live);
  color: #fff;
  font-size: 0.88rem;
  font-weight: 650;
  font-variant-numeric: tabular-nums;
  white-space: nowrap;
}

.live-mark .icon {
  width: 19px;
  height: 19px;
}

.asking {
  display: grid;
  justify-items: center;
  gap: 8px;
}

.asking .banner {
  padding: 7px 8px;
  padding-inline-start: 16px;
  border-radius: 16px;
}

.asking button {
  min-height: 38px;
  padding: 4px 14px;
}

.settings:has(.live-form) {
  width: min(470px, calc(100vw - 24px));
}

.live-form,
.live-part {
  display: grid;
  gap: 14px;
  min-width: 0;
}

.layouts {
  display: grid;
  grid-template-columns: repeat(3, 1fr);
  gap: 8px;
  margin: 0;
  padding: 0;
  border: 0;
}

.layout {
  display: grid;
  justify-items: center;
  gap: 7px;
  padding: 11px 6px 9px;
  border: 1px solid var(--line);
  border-radius: 12px;
  font-size: 0.86rem;
  text-align: center;
  cursor: pointer;
}

.layout input {
  position: absolute;
  opacity: 0;
  width: 1px;
  min-height: 1px;
  height: 1px;
}

.layout:has(:checked) {
  border-color: var(--accent);
  box-shadow: inset 0 0 0 1px var(--accent);
}

.layout:has(:focus-visible) {
  outline: 3px solid var(--accent);
  outline-offset: 2px;
}

.layout-drawing {
  display: grid;
  grid-template: repeat(6, 1fr) / repeat(8, 1fr);
  gap: 2px;
  width: 72px;
  height: 42px;
}

.layout-drawing i {
  border-radius: 2px;
  background: var(--muted);
  opacity: 0.55;
}

.layout :checked + .layout-drawing i {
  background: var(--accent);
  opacity: 0.8;
}

.draw-grid i {
  grid-area: span 3 / span 4;
}

.draw-speaker i:first-child {
  grid-area: 1 / 1 / 5 / 9;
}

.draw-speaker i {
  grid-area: span 2 / span 2;
}

.draw-speaker i:last-child {
  grid-column: span 2;
}

.draw-screen i:first-child {
  grid-area: 1 / 1 / 7 / 7;
}

.draw-screen i {
  grid-area: span 2 / span 2;
}

.live-form input:not([type="radio"], [type="checkbox"]),
.live-form textarea {
  background: var(--bg);
}

.live-part .go-live {
  background: var(--live);
  color: #fff;
}

.live-part .go-live:hover:enabled {
  background: var(--danger-hover);
}

.live-part .quiet.sure:enabled {
  background: var(--live);
  color: #fff;
}

.address {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  align-items: end;
  gap: 8px;
}

.address .quiet {
  min-height: 46px;
}

.devices .address {
  margin-top: 10px;
}

.live-targets {
  display: grid;
  gap: 6px;
  font-size: 0.9rem;
}

.live-targets li {
  display: grid;
}

@media (max-width: 44rem) {
  .live-mark {
    min-height: 28px;
    padding: 2px 10px;
    font-size: 0.8rem;
  }

  .asking .banner {
    flex-wrap: wrap;
    justify-content: flex-end;
  }

  .asking .banner span {
    flex: 1 1 100%;
  }
}

/* The call's chat while it has viewers. */

.chat-viewer {
  flex: none;
  padding: 0 6px;
  border: 1px solid var(--muted);
  border-radius: 6px;
  color: var(--muted);
  font-size: 0.74rem;
}

.chat-head .chat-delete {
  display: none;
  flex: none;
  align-self: center;
  min-height: 28px;
  margin-inline-start: auto;
  padding: 0 6px;
}

.moderates .chat-head .chat-delete {
  display: inline-flex;
}

.chat-on-air {
  padding: 4px 18px;
  font-size: 0.86rem;
  font-weight: 650;
}
`;var Ie={invite:"Invite people",linkFor:"Link for",guests:"Guests",hosts:"Hosts",validFor:"Valid for",link:"Invite link",guestLinkNote:"Anybody with this link can join until {date}.",hostLinkNote:"Anybody with this link can join as a host until {date}, and admit, mute and remove others.",copy:"Copy link",copied:"Link copied.",notCopied:"Select the link and copy it yourself.",share:"Share",revokeGuests:"Revoke all guest links",revokeHosts:"Revoke all host links",revokeSure:"Press again to revoke them",revoked:"The earlier links no longer work. The link above is new.",onlyHosts:"Only a host can invite people to this call.",waitingRoom:"Waiting room",waitingRoomChoice:"Guests wait until a host lets them in",waitingRoomOn:"The waiting room is on.",waitingRoomOff:"The waiting room is off.",lock:"Lock call",locked:"Locked",lockOn:"The call is locked. Nobody new can join.",lockOff:"The call is unlocked.",oneWaits:"{name} wants to join",manyWait:{one:"{count} person wants to join",other:"{count} people want to join"},view:"View",admit:"Admit",admitNamed:"Admit {name}",admitAll:"Admit all",deny:"Deny",denyNamed:"Deny {name}",keptOut:"Denied or removed",breakouts:"Breakout rooms",roomCount:"Number of rooms",distribute:"Assign people automatically",openRooms:"Open rooms",closeRooms:"Close all rooms",roomTitle:"Room {number}",mainRoom:"Main room",visit:"Join",visitNamed:"Join {room}",youAreHere:"You are here",roomOf:"Room of {name}",nobody:"Nobody else is here.",inBreakout:"You are in {room}",backToMain:"Return to main room",backInMain:"You are back in the main room.",breakoutsOver:"The breakout rooms are closed",asLongAsOwn:"As long as mine"};var m=X(Ie,{de:()=>import("./part-ARZ73NYX.js"),es:()=>import("./part-7T7QGNCP.js"),zh:()=>import("./part-SGSMOUTP.js"),ar:()=>import("./part-ODHXSTXF.js")});function j(t){let[,e]=ve(i=>i+1,0);R(()=>t.subscribe(()=>e()),[t])}function Q(){let[t,e]=v();return[t,o=>{e(void 0),o.catch(s=>e(E(s)))}]}var St=["5011","3031"];function y(t,e,i,o){let s=W(t.token())??t.room.name;return t.api().ask(e,`/v1/rooms/${encodeURIComponent(s)}/${i}`,o)}async function Z(t,e,i){await y(t,"PATCH",`visitors/${encodeURIComponent(e)}`,i)}async function Oe(t,e){try{await Z(t,e,{admitted:!1})}catch(i){if(!(i instanceof w)||!St.includes(i.code??""))throw i;await t.api().room("RemoveParticipant",{room:t.room.name,identity:e})}}function D(t,e,i){return Z(t,e,{muted:i})}var Ct="stoa.door_changed",Ne="door",At=5e3,Pt=500,Mt=10;function P({name:t,identity:e}){return t??e}var ee=class{constructor(e){this.call=e;e.room.on(f.DataReceived,this.onData).on(f.Reconnected,this.refreshSoon).on(f.Moved,this.onMoved),this.timer=setInterval(()=>{(e.isHost()||this.isInBreakout()||this.breakouts===void 0)&&this.refreshSoon()},At),this.refreshSoon()}call;admission={};breakouts;listeners=new Set;timer;reading;isOutdated=!1;hasLookedForOwnRoom=!1;close(){clearInterval(this.timer),this.call.room.off(f.DataReceived,this.onData).off(f.Reconnected,this.refreshSoon).off(f.Moved,this.onMoved)}subscribe(e){return this.listeners.add(e),()=>this.listeners.delete(e)}isInBreakout(){return fe(this.call.room.name)!==this.call.room.name}async set(e){await y(this.call,"PATCH",Ne,e),await this.refresh()}async admit(e,i){for(let{identity:o}of e)await De(()=>Z(this.call,o,{admitted:i}));await this.refresh()}async openBreakouts(e,i){let o=Array.from({length:e},(c,l)=>m("roomTitle",{number:l+1})),{main:s,rooms:r=[]}=await y(this.call,"PUT","breakouts",{titles:o}),a=i?this.others(s):[];for(let[c,{identity:l}]of a.entries())await this.assign(l,(r[c%r.length]??s).room);await this.refresh()}async closeBreakouts(){await y(this.call,"DELETE","breakouts"),await this.refresh()}async move(e,i){await this.assign(e,i),await this.refresh()}moveSelf(e){return this.move(this.call.room.localParticipant.identity,e)}others({participants:e=[]}){return e.filter(({identity:i})=>i!==this.call.room.localParticipant.identity)}report(e){e.catch(i=>this.call.say(E(i).title))}async assign(e,i){await De(()=>y(this.call,"PUT",`breakouts/participants/${encodeURIComponent(e)}`,{room:i}))}onData=(e,i,o,s)=>{s===Ct&&i===void 0&&this.call.isHost()&&this.refreshSoon()};onMoved=()=>{this.isInBreakout()||this.call.say(m("backInMain")),this.refreshSoon()};refreshSoon=()=>{this.refresh()};refresh(){return this.isOutdated=!0,this.reading??=this.readWhileOutdated().finally(()=>{this.reading=void 0}),this.reading}async readWhileOutdated(){for(;this.isOutdated;)this.isOutdated=!1,await this.read().catch(()=>{})}async read(){let e=this.call.isHost()?y(this.call,"GET",Ne):{};[this.admission,this.breakouts]=await Promise.all([e,y(this.call,"GET","breakouts")]);for(let s of this.listeners)s();this.call.redraw();let{assigned:i}=this.breakouts,o=!this.hasLookedForOwnRoom&&i!==void 0&&i!==this.call.room.name;this.hasLookedForOwnRoom=!0,o&&this.report(this.assign(this.call.room.localParticipant.identity,i))}};async function De(t){for(let e=1;;e+=1)try{await t();return}catch(i){if(!(i instanceof w)||i.status!==429||e===Mt)throw i;await new Promise(o=>setTimeout(o,Pt))}}var Rt=50;function Be({state:t}){let{call:e,breakouts:i}=t;if(i===void 0||!t.isInBreakout())return null;if(i.main.room===e.room.name)return n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("breakoutsOver")}),n("button",{type:"button",class:"primary",onClick:()=>location.reload(),children:m("backToMain")})]});let o=i.rooms?.find(({room:s})=>s===e.room.name);return o===void 0?null:n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("inBreakout",{room:B(o)})}),e.isHost()&&n("button",{type:"button",class:"quiet",onClick:()=>t.report(t.moveSelf(i.main.room)),children:m("backToMain")})]})}function Fe({state:t,close:e}){j(t);let[i,o]=Q(),{breakouts:s}=t,r=s?.rooms===void 0?[]:[s.main,...s.rooms];return n("div",{class:"admission-dialog",children:[r.length===0&&n(Tt,{state:t,start:o}),r.map(a=>n(Et,{state:t,room:a,rooms:r,start:o,close:e},a.room)),n(T,{problem:i}),r.length>0&&n("button",{type:"button",class:"primary",onClick:()=>o(t.closeBreakouts().then(e)),children:m("closeRooms")})]})}function Tt({state:t,start:e}){let[i,o]=v("2"),[s,r]=v(!0);return n("form",{onSubmit:c=>{c.preventDefault(),e(t.openBreakouts(Number(i),s))},children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("roomCount")}),n("input",{type:"number",name:"count",required:!0,min:1,max:Rt,value:i,onInput:({currentTarget:c})=>o(c.value)})]}),n("label",{class:"admission-choice",children:[n("input",{type:"checkbox",checked:s,onChange:({currentTarget:c})=>r(c.checked)}),m("distribute")]}),n("button",{type:"submit",class:"primary",children:m("openRooms")})]})}function Et({state:t,room:e,rooms:i,start:o,close:s}){let r=t.others(e);return n("section",{class:"breakout","aria-label":B(e),children:[n("div",{class:"admission-row",children:[n("h3",{children:n("bdi",{children:B(e)})}),e.room===t.call.room.name?n("span",{class:"note",children:m("youAreHere")}):n("button",{type:"button",class:"quiet","aria-label":m("visitNamed",{room:B(e)}),onClick:()=>o(t.moveSelf(e.room).then(s)),children:m("visit")})]}),r.length===0&&n("p",{class:"note",children:m("nobody")}),n("ul",{children:r.map(a=>n("li",{class:"admission-row",children:[n("bdi",{children:P(a)}),n("select",{"aria-label":m("roomOf",{name:P(a)}),value:e.room,onChange:({currentTarget:c})=>o(t.move(a.identity,c.value)),children:i.map(c=>n("option",{value:c.room,children:B(c)},c.room))})]},a.identity))})]})}function B({title:t}){return t??m("mainRoom")}var He=`/* Invitations, the waiting room and breakout rooms. */

.admission-mark {
  display: inline-flex;
  color: var(--muted);
}

.admission-banner {
  max-width: 100%;
  pointer-events: auto;
}

.admission-banner:has(button) {
  padding-block: 6px;
  padding-inline-end: 6px;
}

.admission-banner button,
.admission-row button {
  flex: none;
  min-height: 36px;
  padding: 4px 14px;
  border-radius: 999px;
  font-size: 0.92rem;
}

.admission-list {
  flex: none;
  max-height: 40vh;
  overflow-y: auto;
  padding: 4px 18px 10px;
  border-bottom: 1px solid var(--line);
}

.admission-list summary {
  padding-top: 6px;
  color: var(--muted);
  cursor: pointer;
}

.admission-row {
  display: flex;
  align-items: center;
  gap: 8px;
  min-height: 44px;
}

.admission-row > :first-child {
  min-width: 0;
  margin-inline-end: auto;
}

.admission-row h3 {
  font-size: 0.95rem;
}

.admission-row select {
  flex: none;
  width: 10rem;
  min-height: 36px;
  padding-block: 4px;
}

.admission-dialog,
.admission-dialog form {
  display: grid;
  gap: 12px;
}

.admission-pair {
  display: grid;
  grid-template-columns: 1fr 1fr;
  gap: 12px;
}

.admission-actions {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 8px;
}

.admission-choice {
  display: flex;
  align-items: center;
  gap: 10px;
  min-height: 32px;
}

.admission-choice input {
  flex: none;
  width: 20px;
  min-height: 20px;
  margin: 0;
  accent-color: var(--accent);
}

.breakout {
  padding: 4px 12px 8px;
  border-radius: 12px;
  background: var(--bg);
}
`;var _t=[3600,86400,604800,2592e3],Xe=300;function Je(t){let e=t<1?86400:Math.min(Math.ceil(t),2592e3),i=_t.filter(r=>r<=e+Xe),o=i.map(r=>({seconds:r,isRemainder:!1}));return i.some(r=>r>=e-Xe)?o:[...o,{seconds:e,isRemainder:!0}]}function We({link:t}){return n("div",{class:"admission-dialog",children:t===void 0?n("p",{children:m("onlyHosts")}):n(Ve,{link:t})})}function Ue({state:t}){j(t);let[e,i]=Q(),[o,s]=v("guest"),[r,a]=v(86400),[c,l]=v(0),[u,h]=v(),p=Ot(t);R(()=>{let g=!0;return i(y(t.call,"POST","invite-links",{role:o,validFor:r}).then(_=>g&&h(_))),()=>{g=!1}},[o,r,c]);let k=g=>{h(void 0),l(_=>_+1),g?.()},M=async()=>{await y(t.call,"DELETE",`invite-links/${o}`),k()};return n("div",{class:"admission-dialog",children:[n("div",{class:"admission-pair",children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("linkFor")}),n("select",{name:"role",value:o,onChange:({currentTarget:g})=>k(()=>s(g.value)),children:[n("option",{value:"guest",children:m("guests")}),n("option",{value:"host",children:m("hosts")})]})]}),n("label",{class:"field",children:[n("span",{class:"label",children:m("validFor")}),n("select",{value:Math.min(r,p.at(-1)?.seconds??r),onChange:({currentTarget:g})=>k(()=>a(Number(g.value))),children:p.map(g=>n("option",{value:g.seconds,children:Nt(g)},g.seconds))})]})]}),n(Ve,{link:u&&Bt(u),note:u&&Ft(u,o)}),n("label",{class:"admission-choice",children:[n("input",{type:"checkbox",checked:t.admission.waitingRoom===!0,onChange:({currentTarget:g})=>i(t.set({waitingRoom:g.checked}))}),m("waitingRoomChoice")]}),n(Dt,{role:o,revoke:M,start:i},o),n(T,{problem:e})]})}function Ot({call:t}){let[e,i]=v(86400);return R(()=>{y(t,"POST","invite-links",{role:"guest",validFor:2592e3}).then(({expiresAt:o})=>i(Number(o)-Date.now()/1e3)).catch(()=>{})},[t]),Je(e)}function Nt({seconds:t,isRemainder:e}){if(e)return m("asLongAsOwn");let i=t<86400?"hour":"day";return(t/(i==="hour"?3600:86400)).toLocaleString(I(),{style:"unit",unit:i,unitDisplay:"long"})}function Ve({link:t,note:e}){let[i,o]=v(),s=t??"",r=i!==void 0&&i.link===t?m(i.isDone?"copied":"notCopied"):"";return n(x,{children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("link")}),n("input",{type:"text",name:"link",dir:"ltr",readOnly:!0,value:s,onFocus:({currentTarget:a})=>a.select()})]}),e!==void 0&&n("p",{class:"note",children:e}),n("div",{class:"admission-actions",children:[n("button",{type:"button",class:"primary",disabled:t===void 0,onClick:()=>{Se(s).then(a=>o({link:s,isDone:a}))},children:[n(C,{name:"copy"}),m("copy")]}),"share"in navigator&&n("button",{type:"button",class:"quiet",disabled:t===void 0,onClick:()=>{navigator.share({url:s}).catch(()=>{})},children:m("share")}),n("span",{class:"note",role:"status",children:r})]})]})}function Dt({role:t,revoke:e,start:i}){let[o,s]=v("idle");return n("div",{class:"admission-actions",children:[n("button",{type:"button",class:o==="asked"?"primary leave":"quiet",onClick:()=>{s(o==="asked"?"idle":"asked"),o==="asked"&&i(e().then(()=>s("done")))},children:o==="asked"?m("revokeSure"):m(t==="guest"?"revokeGuests":"revokeHosts")}),n("span",{class:"note",role:"status",children:o==="done"&&m("revoked")})]})}function Bt({token:t}){return`${le(J(),W(t)??"")}#token=${t}`}function Ft({expiresAt:t},e){let i=new Date(Number(t)*1e3).toLocaleString(I(),{dateStyle:"medium",timeStyle:"short"});return m(e==="guest"?"guestLinkNote":"hostLinkNote",{date:i})}var Ht=t=>`\u2068${t}\u2069`;function qe({state:t}){let e=t.admission.waiting??[],[i]=e;return i===void 0?null:e.length===1?n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("oneWaits",{name:Ht(P(i))})}),n(F,{state:t,visitor:i,admitted:!1}),n(F,{state:t,visitor:i,admitted:!0})]},i.identity):n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("manyWait",{count:e.length})}),n("button",{type:"button",class:"primary",onClick:()=>t.call.showPeople(),children:m("view")})]},"many")}function Ge({state:t}){let{waiting:e=[],denied:i=[]}=t.admission;return n(x,{children:[e.length>0&&n("section",{class:"admission-list","aria-label":m("waitingRoom"),children:[n("div",{class:"admission-row",children:[n("h3",{children:m("waitingRoom")}),n("button",{type:"button",class:"quiet",onClick:()=>t.report(t.admit(e,!0)),children:m("admitAll")})]}),n("ul",{children:e.map(o=>n("li",{class:"admission-row",children:[n("bdi",{children:P(o)}),n(F,{state:t,visitor:o,admitted:!1}),n(F,{state:t,visitor:o,admitted:!0})]},o.identity))})]}),i.length>0&&n("details",{class:"admission-list",children:[n("summary",{children:m("keptOut")}),n("ul",{children:i.map(o=>n("li",{class:"admission-row",children:[n("bdi",{children:P(o)}),n(F,{state:t,visitor:o,admitted:!0})]},o.identity))})]})]})}function F({state:t,visitor:e,admitted:i}){let o=m(i?"admitNamed":"denyNamed",{name:P(e)});return n("button",{type:"button",class:i?"primary":"quiet","aria-label":o,onClick:()=>t.report(t.admit([e],i)),children:m(i?"admit":"deny")})}function $e(t){V(He);let e=new ee(t);return Xt(e),{more:()=>t.isHost()?Jt(e):[],people:()=>t.isHost()&&n(Ge,{state:e}),mark:()=>e.admission.locked===!0&&n("span",{class:"admission-mark",title:m("locked"),children:[n(C,{name:"lock"}),n("span",{class:"hidden",children:m("locked")})]}),notice:()=>n(x,{children:[n(qe,{state:e}),n(Be,{state:e})]}),invite:()=>t.showDialog(m("invite"),()=>t.isHost()?n(Ue,{state:e}):n(We,{link:t.guestLink})),title:()=>{let i=e.admission.waiting?.length??0;return i>0?m("manyWait",{count:i}):void 0},close:()=>e.close()}}function Xt(t){let e=new Set;t.subscribe(()=>{let i=(t.admission.waiting??[]).map(({identity:o})=>o);i.some(o=>!e.has(o))&&q("knock"),e=new Set(i)})}function Jt(t){let{call:e}=t,{locked:i=!1,waitingRoom:o=!1}=t.admission,s=async()=>{await t.set({locked:!i}),e.say(m(i?"lockOff":"lockOn"))},r=async()=>{await t.set({waitingRoom:!o}),e.say(m(o?"waitingRoomOff":"waitingRoomOn"))},a=()=>e.showDialog(m("breakouts"),c=>n(Fe,{state:t,close:c}));return[{label:m("waitingRoom"),icon:"door",checked:o,run:r},{label:m("lock"),icon:"lock",checked:i,run:s},{label:m("breakouts"),icon:"rooms",run:a}]}var Ye={blur:"Blur background",noise:"Suppress noise",failed:"This effect does not run in this browser."};var ie=X(Ye,{de:()=>import("./part-3W5WXUP6.js"),es:()=>import("./part-6XGWPZJI.js"),zh:()=>import("./part-DALW77PB.js"),ar:()=>import("./part-75ODMZQN.js")});function ze(t){let e=new Set,i=(o,s,r)=>{if(o===void 0||o.isMuted||e.has(o))return[];let a=o.getProcessor()!==void 0;return[{...s,checked:a,run:async()=>{e.add(o);try{await(a?o.stopProcessor():r())}catch(l){console.warn(l),t.say(ie("failed"))}e.delete(o),t.redraw()}}]};return{more:()=>{let o=t.room.localParticipant.getTrackPublication(b.Source.Camera)?.videoTrack,s=t.room.localParticipant.getTrackPublication(b.Source.Microphone)?.audioTrack,r=async()=>o?.setProcessor(new(await import("./part-QUYVYGKG.js")).BackgroundBlur),a=async()=>s?.setProcessor(new(await import("./part-2XAE5MLO.js")).NoiseSuppression);return[...i(o,{label:ie("blur"),icon:"image"},r),...i(s,{label:ie("noise"),icon:"mic"},a)]}}}var Ke=[Ce,$e,ze];function je(t,e){let i={...e,text:e.text.slice(-400)},s=(t.some(({key:a})=>a===e.key)?t.map(a=>a.key===e.key?i:a):[...t,i]).filter(({text:a})=>a.trim()!=="");if(s.length<=3)return s;let r=s.find(a=>a.name===e.name&&a!==i)??s[0];return s.filter(a=>a!==r)}function Qe(t,e){return t.filter(({at:i})=>e-i<8e3)}var Ut="lk.transcription",Vt="lk.segment_id",qt="lk.transcribed_track_id",Gt=1e3;function Ze({room:t,redraw:e}){let i=de("call.captions")==="on",o=[],s=!1,r=async(u,h)=>{let{id:p,attributes:k={}}=u.info,M=$t(t,h,k[qt]),g=M===void 0?h:S(M),_=JSON.stringify([h,k[Vt]??p]),H="",ce=()=>{o=je(o,{key:_,name:g,text:H,at:performance.now()}),s=!0,i&&e()};for await(let dt of u)H=(H+dt).slice(-400),ce();H===""&&ce()};t.registerTextStreamHandler(Ut,(u,{identity:h})=>{r(u,h).catch(()=>{})});let a=setInterval(()=>{let u=Qe(o,performance.now());u.length<o.length&&e(),o=u},Gt),c=()=>{i=!i,me("call.captions",i?"on":"off")},l=()=>s||[...t.remoteParticipants.values()].some(({isAgent:u})=>u);return{more:()=>[{label:d("captions"),icon:"captions",checked:i,run:c}],notice:()=>i&&n(Yt,{lines:o,hasWriter:l()}),close:()=>clearInterval(a)}}function $t(t,e,i){let o=t.getParticipantByIdentity(e);return o?.isAgent!==!0||i===void 0?o:[t.localParticipant,...t.remoteParticipants.values()].find(({trackPublications:r})=>r.has(i))??o}function Yt({lines:t,hasWriter:e}){return n("section",{class:"call-captions","aria-label":d("captions"),children:[t.length===0&&n("p",{class:"note",children:d(e?"captions":"noCaptions")}),t.map(({key:i,name:o,text:s})=>n("p",{dir:"auto",children:[n("bdi",{class:"caption-name",children:o})," ",s]},i))]})}var et="stoa.hang_up",zt=1e3,Kt=1e4,jt=6e4;function tt(t){let e=new URLSearchParams(location.search),i=e.get("chat");if(i===null||e.get("room")!==t.room.name)return{};let o=i.startsWith("c:")?Qt(t):{};return{...o,leaving:()=>(window.addEventListener("popstate",()=>ei(i),{once:!0}),o.leaving?.())}}function Qt({room:t,leave:e}){let i=t.remoteParticipants.size>0,o=!1,s,r=()=>{clearTimeout(s),i||=t.remoteParticipants.size>0,t.state==="connected"&&t.remoteParticipants.size===0&&(s=setTimeout(e,o?0:i?Kt:jt))};return t.registerRpcMethod(et,()=>(o=!0,Promise.resolve(""))),t.on(f.ParticipantConnected,()=>{o=!1,r()}),t.on(f.ParticipantDisconnected,r),t.on(f.ConnectionStateChanged,r),r(),{aloneText:()=>d(i?"partnerGone":"calling"),leaving:()=>Zt(t),close:()=>clearTimeout(s)}}async function Zt({localParticipant:t,remoteParticipants:e}){let i=[...e.keys()].map(o=>t.performRpc({destinationIdentity:o,method:et,payload:""}));await Promise.race([Promise.allSettled(i),new Promise(o=>setTimeout(o,zt))])}function ei(t){window.opener?.closed===!1&&window.close(),window.closed||location.replace(`${J()}/#messages/${encodeURIComponent(t)}`)}var ti=4,ii=10,oi=1e3;function ot(t){return{personMenu:e=>t.isHost()?ni(t,e):[],people:()=>t.isHost()&&n(si,{call:t})}}function ni(t,{identity:e,name:i,local:o,microphoneOn:s,maySpeak:r,hand:a}){let c=()=>N(t,{title:d("removeQuestion",{name:i}),text:d("removeText"),action:d("remove"),danger:!0,run:()=>Oe(t,e)});return[!o&&s&&{label:d("mute"),icon:"micOff",run:()=>nt(t,e)},!o&&r&&{label:d("keepMuted"),icon:"soundOff",run:()=>D(t,e,!0)},!r&&{label:d("allowUnmute"),icon:"mic",run:()=>D(t,e,!1)},!o&&a!==void 0&&{label:d("lowerTheirHand"),icon:"hand",run:()=>st(t,e)},!o&&{label:d("removeFromCall"),icon:"out",danger:!0,run:c}].filter(u=>u!==!1)}function si({call:t}){let e=()=>t.people().filter(({local:c})=>!c),i=e().filter(c=>ri(t,c)),o=t.people().filter(({hand:c})=>c!==void 0);if(e().length===0)return null;let s=c=>it(t,e(),l=>c?D(t,l,!0):nt(t,l)),r=()=>N(t,{title:d("muteAllQuestion"),text:d("muteAllText"),option:d("muteAllKeep"),action:d("muteAll"),run:s}),a=(c,l,u)=>{let h=()=>{it(t,l,u).catch(p=>t.say(p.message))};return l.length>0&&n("button",{type:"button",class:"quiet",onClick:h,children:c})};return n("div",{class:"host-actions",children:[n("button",{type:"button",class:"quiet",onClick:r,children:d("muteAll")}),a(d("allowAll"),i,c=>D(t,c,!1)),a(d("lowerAll"),o,c=>st(t,c))]})}function ri({room:t},{identity:e,maySpeak:i}){return!i&&t.getParticipantByIdentity(e)?.permissions?.canPublish===!0}async function nt(t,e){let i=t.room.getParticipantByIdentity(e)?.audioTrackPublications.values()??[];for(let{trackSid:o,source:s,isMuted:r}of[...i])r||s===b.Source.ScreenShareAudio||await t.api().room("MutePublishedTrack",{room:t.room.name,identity:e,trackSid:o,muted:!0})}async function st(t,e){await t.api().room("UpdateParticipant",{room:t.room.name,identity:e,attributes:{[U]:""}})}async function it(t,e,i){let o=e.map(({identity:a})=>a),s=[],r=async()=>{for(;o.length>0;){let a=o.shift()??"";await ai(i,a).catch(c=>{t.room.getParticipantByIdentity(a)===void 0||s.push(c)})}};if(await Promise.all(Array.from({length:ti},r)),s.length>0)throw s[0]}async function ai(t,e){for(let i=1;;i+=1)try{return await t(e)}catch(o){if(!(o instanceof w)||o.status!==429||i===ii)throw o;await new Promise(s=>setTimeout(s,oi))}}var ci=[f.TrackMuted,f.TrackUnmuted,f.LocalTrackPublished,f.LocalTrackUnpublished,f.ActiveDeviceChanged],li=150,di=.02,rt=6,mi=6e4;function at({room:t,say:e}){let i,o=-1/0,s=()=>{performance.now()-o<mi||t.remoteParticipants.size===0||(o=performance.now(),e(d(ge()?"youAreMuted":"youAreMutedKeys")))},r=c=>{c!==i?.track&&(i?.stop(),i=c&&{track:c,stop:ui(c,s)})},a=()=>{let c=t.localParticipant.getTrackPublication(b.Source.Microphone),l=c?.isMuted?c.track?.mediaStream?.getAudioTracks()[0]:void 0;r(l?.readyState==="live"?l:void 0)};for(let c of ci)t.on(c,a);return a(),{close:()=>r(void 0)}}function ui(t,e){let i=t.clone();i.enabled=!0;let o=new AudioContext,s=new AnalyserNode(o);o.createMediaStreamSource(new MediaStream([i])).connect(s);let r=new Float32Array(s.fftSize),a=0,c=setInterval(()=>{s.getFloatTimeDomainData(r),a=Math.hypot(...r)/Math.sqrt(r.length)>di?Math.min(a+1,rt):Math.max(a-1,0),a===rt&&e()},li);return()=>{clearInterval(c),i.stop(),o.close().catch(()=>{})}}var L=class{constructor(e){this.say=e}say;names=[];timer;add(e){this.names.push(e),this.timer===void 0&&this.flush()}close(){clearTimeout(this.timer)}flush(){let[e,...i]=this.names.splice(0);this.timer=void 0,e!==void 0&&(this.say(e,i.length+1),this.timer=setTimeout(()=>this.flush(),1e4))}};function ct({room:t,say:e,people:i}){let o=new L((l,u)=>e(u===1?d("joined",{name:l}):d("manyJoined",{count:u}))),s=new L((l,u)=>e(u===1?d("left",{name:l}):d("manyLeft",{count:u}))),r=new L((l,u)=>e(u===1?d("raised",{name:l}):d("manyRaised",{count:u})));t.on(f.ParticipantConnected,l=>o.add(S(l))),t.on(f.ParticipantDisconnected,l=>s.add(S(l))),t.on(f.ParticipantAttributesChanged,(l,u)=>{!l[U]||u.isLocal||(r.add(S(u)),q("hand"))});let a=t.localParticipant;t.engine.on("remoteMute",(l,u)=>{let h=a.trackPublications.get(l);u&&h?.source===b.Source.Microphone&&!h.isMuted&&e(d("hostMutedYou"))});let c=oe(a,b.Source.Microphone);return t.on(f.ParticipantPermissionsChanged,()=>{let l=oe(a,b.Source.Microphone);l!==c&&e(d(l?"youMaySpeak":"youMayNotSpeak")),c=l}),{title:()=>{let l=i().filter(u=>u.hand!==void 0&&!u.local).length;return l>0?`\u270B ${l}`:void 0},close:()=>{for(let l of[o,s,r])l.close()}}}var lt="stoa.egress",pi=16;function Kn(t,e,i,o){V(_e);let s=fi(t,e,i,o),r=()=>{t.localParticipant.publishData(new Uint8Array,{reliable:!0,topic:lt}).catch(()=>{})},a=async({identity:p,guest:k,sentAt:M})=>{await s.api().ask("POST",`/v1/rooms/${encodeURIComponent(t.name)}/live/deletions`,{who:p,guest:k,at:M})},c=()=>{i.withChat(p=>p.setAudience({isOnAir:l.isOnAir,deleteMessage:s.isHost()?a:void 0})),o()},l=new K({...s,redraw:c,name:()=>t.name,isCaptured:()=>t.isRecording,announce:r});t.on(f.RecordingStatusChanged,()=>l.changed()),t.on(f.Reconnected,()=>l.changed());let u=()=>new $({...e(),room:t.name,identity:t.localParticipant.identity},i.twins,{earlier:p=>i.addEarlier(p),message:p=>i.addMessage(p,p.viewer===!0?d("viewerNamed",{name:p.name}):p.name),deleted:p=>i.withChat(k=>k.remove(p)),signal:p=>l.hear(p)}),h=u();return t.on(f.Moved,()=>{h.close(),h=u(),l.moved()}),t.on(f.DataReceived,(p,k,M,g)=>{g===lt&&l.changed(),!(g!==he||k===void 0||p.length>pi)&&i.reactions?.show(new TextDecoder().decode(p),S(k))}),i.features=[ct(s),at(s),Ze(s),...Ke.map(p=>p(s)),l,ot(s),tt(s)],o(),{sent:p=>h.say(t.name,p.text),close:()=>{h.close();for(let p of i.features)p.close?.()}}}function fi(t,e,i,o){let s=()=>e().token;return{room:t,token:s,guestLink:e().guestLink,api:()=>new G(s()),isHost:()=>O(s()).admit,say:r=>i.toasts.say(r),redraw:o,people:()=>i.people,leave:i.actions.leave,showPeople:()=>i.openPanel("people"),showDialog:(r,a)=>i.showDialog(r,a)}}export{Kn as startMeeting};
