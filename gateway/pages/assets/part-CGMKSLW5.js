import{b as ve,s as ke}from"./part-TE765TJL.js";import{a as Ce}from"./part-OLODVRT4.js";import{d as Se}from"./part-GDXS474P.js";import{c as oe,d as ye,e as be,f as M,g as ie,h as ne,j as we}from"./part-L4ST5D6H.js";import{a as xe}from"./part-A536BZYO.js";import{a as v,b as ge,c as T}from"./part-2HOVOHXM.js";import{a as c}from"./part-MNNR2HW5.js";import"./part-R4P7MWWH.js";import{b as ae}from"./part-3WNBF7K3.js";import{c as pe}from"./part-4NMGWZZK.js";import"./part-FCIRS5PW.js";import{a as W}from"./part-NOPIZUOC.js";import{d as he}from"./part-UUFHYQKS.js";import{a as b,b as E,c as V}from"./part-7MAE7CPJ.js";import{a as P,b as A}from"./part-HYPTQDHY.js";import{b as x,d as n}from"./part-O54SZHGL.js";import{a as X,f as J,g as fe,i as C,j as te}from"./part-7M4UKG4W.js";import"./part-HM7KU333.js";import"./part-4NI57TXM.js";import{f,i as y}from"./part-QJ2TG2G6.js";import"./part-BYHADL6A.js";import"./part-OCTPFBOR.js";import"./part-PKNVFMG7.js";import{b as ue}from"./part-JCGCRTYA.js";import{a as me}from"./part-MAPWR3MI.js";import{c as le,d as ce,g as D,j as H,l as de}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var Pe="stoa.ask",at="stoa.ask.back",lt="stoa.invited",Me="stoa.declined",ct="stoa.deleted",to=5*6e4,Re=10*6e4;function Ae(t,e){let o=t.content?.text?.text?.slice(0,2e3);if(o===void 0||o==="")return;let{sender:i="",name:r="",at:l=0}=t;return{id:`live ${i} ${l} ${t.offset??0}`,identity:i,name:r===""?i:r,local:i===e&&t.guest===!0,text:o,sentAt:Number(l),viewer:t.viewer===!0,guest:t.guest===!0}}function Te(t){let{kind:e,data:o}=t.content?.custom??{};if(t.system!==!0||e!==ct)return;let{who:i,guest:r,at:l}=Le(o);return a=>a.identity===i&&(a.guest??!0)===r&&(l===0||l===a.sentAt)}function Ee(t){let{kind:e,data:o}=t.content?.custom??{},i=Number(t.at??0),{sender:r="",name:l=""}=t;if(e===Pe||e===at)return t.guest!==!0?void 0:{kind:e===Pe?"asked":"withdrew",identity:r,name:l===""?"Somebody":l,at:i};if(t.system!==!0||e!==lt&&e!==Me)return;let a=Le(o);if(typeof a.identity=="string")return e===Me?{kind:"declined",identity:a.identity,at:i}:typeof a.invitation=="string"?{kind:"invited",identity:a.identity,invitation:a.invitation,at:i}:void 0}function Le(t){try{let e=Uint8Array.from(atob(t??""),i=>i.charCodeAt(0)),o=JSON.parse(new TextDecoder().decode(e));return typeof o=="object"&&o!==null?{...o}:{}}catch{return{}}}var U=class{constructor(e,o,i){this.twins=o;this.events=i;let{url:r,token:l,room:a,identity:s}=e,d=async u=>u?void 0:{token:l,device:"call"};this.link=new ke(ve(),r,d,{state:()=>{},connected:()=>{this.link.ask({liveJoin:{room:a}}).then(({state:u})=>this.entered(s,u?.messages??[]),()=>this.close())},push:({live:u})=>{if(u!==void 0)for(let g of this.fresh(s,u.messages??[]))this.events.message(g)}}),this.link.start()}twins;events;link;joined=!1;streamed(e){return this.twins.isNew("stream",e)}say(e,o){this.joined&&this.link.state.kind==="online"&&this.link.ask({liveSend:{room:e,content:{text:{text:o}}}}).catch(()=>{})}close(){this.link.end()}entered(e,o){let i=this.fresh(e,o);if(this.joined)for(let r of i)this.events.message(r);else this.events.earlier(i);this.joined=!0}fresh(e,o){let i=[];for(let r of o){let l=Ee(r);l!==void 0&&this.events.signal(l);let a=Te(r);a!==void 0&&(i=i.filter(d=>!a(d)),this.events.deleted(d=>d.sentAt<=Number(r.at??0)&&a(d)));let s=Ae(r,e);s!==void 0&&this.twins.isNew("live",s)&&i.push(s)}return i}};var dt=5e3,mt=1e3;function I(t){let{roomAdmin:e,roomRecord:o}=ut(t);return{direct:e===!0||o===!0,admit:e===!0}}var q=class{constructor(e,o,i,r){this.room=e;this.token=o;this.isCaptured=i;this.changed=r}room;token;isCaptured;changed;audience;mix;isPossible=!1;timer;watched=!1;over=!1;turn=0;async look(){clearTimeout(this.timer);let e=++this.turn,o=!1;try{let i=await this.api().get(this.path("audience")),l=I(this.token()).direct&&(this.watched||M(this.mix)||i.live===!0||i.onAir===!0)?await this.find():void 0;if(e!==this.turn)return;this.audience=i,this.mix=l,this.isPossible=i.mixingDisabled!==!0}catch{o=!0,this.isPossible=!0,this.audience?.live!==!0&&(this.audience={recording:this.isCaptured(),onAir:this.audience?.onAir===!0})}this.over||(this.changed(),this.again(o))}watch(e){this.watched=e,e&&this.look()}async start(e){let o=await this.find();ie(o)&&o?.spec?.recording?.names===oe?await this.replace(o,{...e,onAir:!0,recording:{}}):await this.create({...e,onAir:!0}),await this.look()}async startRecording(){let e=await this.find();M(e)?e.spec?.recording===void 0&&await this.change({recording:{}}):await this.create({onAir:!1,layout:"screen",names:!0,recording:{names:oe}}),await this.look()}async stopRecording(){let e=await this.find();if(ie(e))return this.stop();M(e)&&await this.change({recording:null}),await this.look()}async change(e){this.mix=await this.api().ask("PATCH",this.path("egress"),e),this.changed()}async stop(){this.mix=await this.api().ask("DELETE",this.path("egress")),await this.look()}async admit(e){await this.api().ask("POST",this.path("invitations"),{identity:e})}async decline(e){await this.api().ask("DELETE",this.path(`invitations/${encodeURIComponent(e)}`))}close(){this.over=!0,clearTimeout(this.timer)}async replace(e,o){let i=()=>this.api().ask("DELETE",this.path(`egress/${e.id}`));try{await this.create(o)}catch(r){if(!(r instanceof b)||r.code!==be)throw r;return await i(),this.create(o)}await i()}async create(e){try{this.mix=await this.api().ask("POST",this.path("egress"),e)}catch(o){throw!(o instanceof b)||o.code!==ye?o:new b(o.status,void 0,c("noMixer"),"")}}again(e){clearTimeout(this.timer);let o=this.watched||M(this.mix)&&this.mix.state!=="live",i=e||this.isCaptured()||this.audience?.live===!0||this.audience?.onAir===!0||this.audience?.recording===!0||M(this.mix);(o||i)&&(this.timer=setTimeout(()=>{this.look()},o?mt:dt))}async find(){try{return await this.api().get(this.path("egress"))}catch(e){if(e instanceof b&&e.status===404)return;throw e}}api(){return new V(this.token())}path(e){return`/v1/rooms/${encodeURIComponent(this.room())}/${e}`}};function ut(t){try{let e=(t.split(".")[1]??"").replace(/-/g,"+").replace(/_/g,"/");return JSON.parse(atob(e)).video??{}}catch{return{}}}function O(t,e){t.showDialog(e.title,o=>n(pt,{question:e,close:o}))}function pt({question:t,close:e}){let[o,i]=v(!1),[r,l]=v(!1),[a,s]=v();return n("form",{class:"question",onSubmit:u=>{u.preventDefault(),!r&&(l(!0),t.run(o).then(e,g=>{s(E(g)),l(!1)}))},children:[n("p",{children:t.text}),t.option!==void 0&&n("label",{class:"check",children:[n("input",{type:"checkbox",checked:o,onChange:({currentTarget:u})=>i(u.checked)}),t.option]}),n(A,{problem:a}),n("div",{class:"settings-actions",children:[n("button",{type:"button",class:"quiet",onClick:e,children:me("cancel")}),n("button",{type:"submit",class:t.danger?"primary leave":"primary","aria-busy":r,children:t.action})]})]})}var ft=100,G=class{asking=new Map;take(e){let{identity:o,at:i}=e;e.kind!=="asked"?this.asking.delete(o):(this.asking.has(o)||this.asking.size<ft)&&this.asking.set(o,{identity:o,name:e.name,at:i})}waiting(e){for(let{identity:o,at:i}of this.asking.values())i+Re<=e&&this.asking.delete(o);return[...this.asking.values()].sort((o,i)=>o.at-i.at)}};var re=3,ht=1e3,$=class{constructor(e){this.page=e;this.broadcast=new q(e.name,e.token,e.isCaptured,()=>this.onChange()),this.broadcast.look()}page;broadcast;requests=new G;wasRecording=!1;wasOnAir=!1;isNews=!1;nextLook;lookedAt=-1/0;get isOnAir(){return this.wasOnAir}changed(){let e=()=>{this.nextLook=void 0,this.lookedAt=performance.now(),this.broadcast.look()};this.nextLook??=setTimeout(e,Math.max(0,this.lookedAt+ht-performance.now()))}moved(){this.wasRecording=!1,this.isNews=!1,this.changed()}hear(e){this.requests.take(e),this.page.redraw()}more(){let{audience:e,mix:o,isPossible:i}=this.broadcast;if(!this.rights().direct||!i)return[];let r=()=>O(this.page,{title:c("recordQuestion"),text:c("recordText"),action:c("record"),run:()=>this.setRecording(!0)});return[M(o)&&o.spec?.recording!==void 0?{label:c("stopRecording"),icon:"record",run:()=>this.setRecording(!1)}:{label:c("record"),icon:"record",run:r},{label:c(ne(e,o)?"liveStream":"goLive"),icon:"live",run:()=>this.openDialog()}]}mark(){return n(x,{children:[this.wasRecording&&n("span",{class:"recording-mark",role:"img","aria-label":c("recording"),title:c("isRecorded"),children:[n(P,{name:"record"}),n("span",{class:"wide-only",children:c("recording")})]}),this.liveMark()]})}notice(){let e=this.rights().admit?this.requests.waiting(Date.now()):[],o=()=>{this.isNews=!1,this.page.redraw()};return n(x,{children:[this.isNews&&n("p",{class:"banner sharing recording-news",role:"alert",children:[n("span",{children:c("isRecorded")}),n("button",{type:"button",class:"quiet",onClick:o,children:c("ok")})]}),e.length>0&&n("ul",{class:"asking","aria-label":c("askingViewers"),children:[e.slice(0,re).map(i=>this.request(i)),e.length>re&&n("li",{class:"banner",children:c("moreAsk",{count:e.length-re})})]})]})}close(){clearTimeout(this.nextLook),this.broadcast.close()}rights(){return I(this.page.token())}onChange(){let e=this.broadcast.audience?.recording===!0;e!==this.wasRecording&&(this.isNews=e,e||this.page.say(c("recordingStopped")));let o=this.broadcast.audience?.onAir===!0;o&&!this.wasOnAir&&this.rights().direct&&this.page.announce(),this.wasOnAir=o,this.wasRecording=e,this.page.redraw()}async setRecording(e){await(e?this.broadcast.startRecording():this.broadcast.stopRecording()),this.isNews=!1,this.page.announce()}async openDialog(){let{LiveForm:e}=await de(import("./part-YGPVZDQX.js"));this.page.showDialog(c("liveStream"),()=>n(e,{broadcast:this.broadcast}))}liveMark(){let{audience:e,mix:o,isPossible:i}=this.broadcast,r=()=>{this.openDialog().catch(d=>this.page.say(d.message))},{direct:l}=this.rights();if(!ne(e,o))return l&&i&&n("button",{type:"button",class:"quiet wide-only",onClick:r,children:[n(P,{name:"live"}),n("span",{children:c("goLive")})]});let a=c("liveWatching",{number:e?.viewers??0}),s=n(gt,{since:e?.since,viewers:e?.viewers??0});return l?n("button",{type:"button",class:"live-mark",title:a,onClick:r,children:s}):n("span",{class:"live-mark",role:"img",title:a,"aria-label":a,children:s})}request({identity:e,name:o}){let i=r=>()=>{r().catch(l=>this.page.say(l.message))};return n("li",{class:"banner",children:[n("span",{children:c("asksToJoin",{name:o})}),n("button",{type:"button",class:"primary","aria-label":c("acceptName",{name:o}),onClick:i(()=>this.broadcast.admit(e)),children:c("accept")}),n("button",{type:"button",class:"quiet","aria-label":c("declineName",{name:o}),onClick:i(()=>this.broadcast.decline(e)),children:c("decline")})]},e)}};function gt({since:t,viewers:e}){let[o,i]=v(Date.now);return T(()=>{let r=setInterval(()=>i(Date.now()),1e3);return()=>clearInterval(r)},[]),n(x,{children:[n(P,{name:"live"}),n("span",{children:c("live")}),t!==void 0&&n("span",{class:"wide-only",children:we(o-Number(t))}),t!==void 0&&n("span",{children:["\xB7 ",e.toLocaleString(D())]})]})}var De=`/* What goes out live: the mark, the dialog, and who asks to come in. */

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
`;var Ie={invite:"Invite people",linkFor:"Link for",guests:"Guests",hosts:"Hosts",validFor:"Valid for",link:"Invite link",guestLinkNote:"Anybody with this link can join until {date}.",hostLinkNote:"Anybody with this link can join as a host until {date}, and admit, mute and remove others.",copy:"Copy link",copied:"Link copied.",notCopied:"Select the link and copy it yourself.",share:"Share",revokeGuests:"Revoke all guest links",revokeHosts:"Revoke all host links",revokeSure:"Press again to revoke them",revoked:"The earlier links no longer work. The link above is new.",onlyHosts:"Only a host can invite people to this call.",waitingRoom:"Waiting room",waitingRoomChoice:"Guests wait until a host lets them in",waitingRoomOn:"The waiting room is on.",waitingRoomOff:"The waiting room is off.",lock:"Lock call",locked:"Locked",lockOn:"The call is locked. Nobody new can join.",lockOff:"The call is unlocked.",oneWaits:"{name} wants to join",manyWait:{one:"{count} person wants to join",other:"{count} people want to join"},view:"View",admit:"Admit",admitNamed:"Admit {name}",admitAll:"Admit all",deny:"Deny",denyNamed:"Deny {name}",keptOut:"Denied or removed",breakouts:"Breakout rooms",roomCount:"Number of rooms",distribute:"Assign people automatically",openRooms:"Open rooms",closeRooms:"Close all rooms",roomTitle:"Room {number}",mainRoom:"Main room",visit:"Join",visitNamed:"Join {room}",youAreHere:"You are here",roomOf:"Room of {name}",nobody:"Nobody else is here.",inBreakout:"You are in {room}",backToMain:"Return to main room",backInMain:"You are back in the main room.",breakoutsOver:"The breakout rooms are closed"};var m=H(Ie,{de:()=>import("./part-YZ73EM3Y.js"),es:()=>import("./part-QVFMUKTB.js"),zh:()=>import("./part-VCBZW7IH.js"),ar:()=>import("./part-O7PQJQ2G.js")});function z(t){let[,e]=ge(o=>o+1,0);T(()=>t.subscribe(()=>e()),[t])}function K(){let[t,e]=v();return[t,i=>{e(void 0),i.catch(r=>e(E(r)))}]}var kt=["5011","3031"];function w(t,e,o,i){let r=J(t.token())??t.room.name;return t.api().ask(e,`/v1/rooms/${encodeURIComponent(r)}/${o}`,i)}async function Y(t,e,o){await w(t,"PATCH",`visitors/${encodeURIComponent(e)}`,o)}async function Oe(t,e){try{await Y(t,e,{admitted:!1})}catch(o){if(!(o instanceof b)||!kt.includes(o.code??""))throw o;await t.api().room("RemoveParticipant",{room:t.room.name,identity:e})}}function _(t,e,o){return Y(t,e,{muted:o})}var yt="stoa.door_changed",bt=5e3,wt=500,xt=10;function R({name:t,identity:e}){return t??e}var j=class{constructor(e){this.call=e;e.room.on(f.DataReceived,this.onData).on(f.Reconnected,this.refreshSoon).on(f.Moved,this.onMoved),this.timer=setInterval(()=>{(e.isHost()||this.isInBreakout()||this.breakouts===void 0)&&this.refreshSoon()},bt),this.refreshSoon()}call;door={};breakouts;listeners=new Set;timer;reading;isOutdated=!1;hasLookedForOwnRoom=!1;close(){clearInterval(this.timer),this.call.room.off(f.DataReceived,this.onData).off(f.Reconnected,this.refreshSoon).off(f.Moved,this.onMoved)}subscribe(e){return this.listeners.add(e),()=>this.listeners.delete(e)}isInBreakout(){return fe(this.call.room.name)!==this.call.room.name}async set(e){await w(this.call,"PATCH","door",e),await this.refresh()}async admit(e,o){for(let{identity:i}of e)await _e(()=>Y(this.call,i,{admitted:o}));await this.refresh()}async openBreakouts(e,o){let i=Array.from({length:e},(s,d)=>m("roomTitle",{number:d+1})),{main:r,rooms:l=[]}=await w(this.call,"PUT","breakouts",{titles:i}),a=o?this.others(r):[];for(let[s,{identity:d}]of a.entries())await this.assign(d,(l[s%l.length]??r).room);await this.refresh()}async closeBreakouts(){await w(this.call,"DELETE","breakouts"),await this.refresh()}async move(e,o){await this.assign(e,o),await this.refresh()}moveSelf(e){return this.move(this.call.room.localParticipant.identity,e)}others({participants:e=[]}){return e.filter(({identity:o})=>o!==this.call.room.localParticipant.identity)}report(e){e.catch(o=>this.call.say(E(o).title))}async assign(e,o){await _e(()=>w(this.call,"PUT",`breakouts/participants/${encodeURIComponent(e)}`,{room:o}))}onData=(e,o,i,r)=>{r===yt&&o===void 0&&this.call.isHost()&&this.refreshSoon()};onMoved=()=>{this.isInBreakout()||this.call.say(m("backInMain")),this.refreshSoon()};refreshSoon=()=>{this.refresh()};refresh(){return this.isOutdated=!0,this.reading??=this.readWhileOutdated().finally(()=>{this.reading=void 0}),this.reading}async readWhileOutdated(){for(;this.isOutdated;)this.isOutdated=!1,await this.read().catch(()=>{})}async read(){let e=this.call.isHost()?w(this.call,"GET","door"):{};[this.door,this.breakouts]=await Promise.all([e,w(this.call,"GET","breakouts")]);for(let r of this.listeners)r();this.call.redraw();let{assigned:o}=this.breakouts,i=!this.hasLookedForOwnRoom&&o!==void 0&&o!==this.call.room.name;this.hasLookedForOwnRoom=!0,i&&this.report(this.assign(this.call.room.localParticipant.identity,o))}};async function _e(t){for(let e=1;;e+=1)try{await t();return}catch(o){if(!(o instanceof b)||o.status!==429||e===xt)throw o;await new Promise(i=>setTimeout(i,wt))}}var St=50;function Ne({state:t}){let{call:e,breakouts:o}=t;if(o===void 0||!t.isInBreakout())return null;if(o.main.room===e.room.name)return n("div",{class:"banner door-banner",children:[n("span",{role:"status",children:m("breakoutsOver")}),n("button",{type:"button",class:"primary",onClick:()=>location.reload(),children:m("backToMain")})]});let i=o.rooms?.find(({room:r})=>r===e.room.name);return i===void 0?null:n("div",{class:"banner door-banner",children:[n("span",{role:"status",children:m("inBreakout",{room:N(i)})}),e.isHost()&&n("button",{type:"button",class:"quiet",onClick:()=>t.report(t.moveSelf(o.main.room)),children:m("backToMain")})]})}function Be({state:t,close:e}){z(t);let[o,i]=K(),{breakouts:r}=t,l=r?.rooms===void 0?[]:[r.main,...r.rooms];return n("div",{class:"door-dialog",children:[l.length===0&&n(Ct,{state:t,start:i}),l.map(a=>n(Pt,{state:t,room:a,rooms:l,start:i,close:e},a.room)),n(A,{problem:o}),l.length>0&&n("button",{type:"button",class:"primary",onClick:()=>i(t.closeBreakouts().then(e)),children:m("closeRooms")})]})}function Ct({state:t,start:e}){let[o,i]=v("2"),[r,l]=v(!0);return n("form",{onSubmit:s=>{s.preventDefault(),e(t.openBreakouts(Number(o),r))},children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("roomCount")}),n("input",{type:"number",name:"count",required:!0,min:1,max:St,value:o,onInput:({currentTarget:s})=>i(s.value)})]}),n("label",{class:"door-choice",children:[n("input",{type:"checkbox",checked:r,onChange:({currentTarget:s})=>l(s.checked)}),m("distribute")]}),n("button",{type:"submit",class:"primary",children:m("openRooms")})]})}function Pt({state:t,room:e,rooms:o,start:i,close:r}){let l=t.others(e);return n("section",{class:"breakout","aria-label":N(e),children:[n("div",{class:"door-row",children:[n("h3",{children:n("bdi",{children:N(e)})}),e.room===t.call.room.name?n("span",{class:"note",children:m("youAreHere")}):n("button",{type:"button",class:"quiet","aria-label":m("visitNamed",{room:N(e)}),onClick:()=>i(t.moveSelf(e.room).then(r)),children:m("visit")})]}),l.length===0&&n("p",{class:"note",children:m("nobody")}),n("ul",{children:l.map(a=>n("li",{class:"door-row",children:[n("bdi",{children:R(a)}),n("select",{"aria-label":m("roomOf",{name:R(a)}),value:e.room,onChange:({currentTarget:s})=>i(t.move(a.identity,s.value)),children:o.map(s=>n("option",{value:s.room,children:N(s)},s.room))})]},a.identity))})]})}function N({title:t}){return t??m("mainRoom")}var Fe=`/* Invitations, the waiting room and breakout rooms. */

.door-mark {
  display: inline-flex;
  color: var(--muted);
}

.door-banner {
  max-width: 100%;
  pointer-events: auto;
}

.door-banner:has(button) {
  padding-block: 6px;
  padding-inline-end: 6px;
}

.door-banner button,
.door-row button {
  flex: none;
  min-height: 36px;
  padding: 4px 14px;
  border-radius: 999px;
  font-size: 0.92rem;
}

.door-list {
  flex: none;
  max-height: 40vh;
  overflow-y: auto;
  padding: 4px 18px 10px;
  border-bottom: 1px solid var(--line);
}

.door-list summary {
  padding-top: 6px;
  color: var(--muted);
  cursor: pointer;
}

.door-row {
  display: flex;
  align-items: center;
  gap: 8px;
  min-height: 44px;
}

.door-row > :first-child {
  min-width: 0;
  margin-inline-end: auto;
}

.door-row h3 {
  font-size: 0.95rem;
}

.door-row select {
  flex: none;
  width: 10rem;
  min-height: 36px;
  padding-block: 4px;
}

.door-dialog,
.door-dialog form {
  display: grid;
  gap: 12px;
}

.door-pair {
  display: grid;
  grid-template-columns: 1fr 1fr;
  gap: 12px;
}

.door-actions {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 8px;
}

.door-choice {
  display: flex;
  align-items: center;
  gap: 10px;
  min-height: 32px;
}

.door-choice input {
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
`;var Q=86400,Rt=[{seconds:3600,count:1,unit:"hour"},{seconds:Q,count:1,unit:"day"},{seconds:7*Q,count:7,unit:"day"},{seconds:30*Q,count:30,unit:"day"}];function He(){let t=Ce();return n("div",{class:"door-dialog",children:t===void 0?n("p",{children:m("onlyHosts")}):n(Je,{link:t})})}function Xe({state:t}){z(t);let[e,o]=K(),[i,r]=v("guest"),[l,a]=v(Q),[s,d]=v(0),[u,g]=v();T(()=>{let h=!0;return o(w(t.call,"POST","invite-links",{role:i,validFor:l}).then(S=>h&&g(S))),()=>{h=!1}},[i,l,s]);let p=h=>{g(void 0),h()},k=async()=>{await w(t.call,"DELETE",`invite-links/${i}`),p(()=>d(h=>h+1))};return n("div",{class:"door-dialog",children:[n("div",{class:"door-pair",children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("linkFor")}),n("select",{name:"role",value:i,onChange:({currentTarget:h})=>p(()=>r(h.value)),children:[n("option",{value:"guest",children:m("guests")}),n("option",{value:"host",children:m("hosts")})]})]}),n("label",{class:"field",children:[n("span",{class:"label",children:m("validFor")}),n("select",{value:l,onChange:({currentTarget:h})=>p(()=>a(Number(h.value))),children:Rt.map(({seconds:h,count:S,unit:ee})=>n("option",{value:h,children:S.toLocaleString(D(),{style:"unit",unit:ee,unitDisplay:"long"})},h))})]})]}),n(Je,{link:u&&Tt(u),note:u&&Et(u,i)}),n("label",{class:"door-choice",children:[n("input",{type:"checkbox",checked:t.door.waitingRoom===!0,onChange:({currentTarget:h})=>o(t.set({waitingRoom:h.checked}))}),m("waitingRoomChoice")]}),n(At,{role:i,revoke:k,start:o},i),n(A,{problem:e})]})}function Je({link:t,note:e}){let[o,i]=v(),r=t??"",l=o!==void 0&&o.link===t?m(o.isDone?"copied":"notCopied"):"";return n(x,{children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("link")}),n("input",{type:"text",name:"link",dir:"ltr",readOnly:!0,value:r,onFocus:({currentTarget:a})=>a.select()})]}),e!==void 0&&n("p",{class:"note",children:e}),n("div",{class:"door-actions",children:[n("button",{type:"button",class:"primary",disabled:t===void 0,onClick:()=>{xe(r).then(a=>i({link:r,isDone:a}))},children:[n(P,{name:"copy"}),m("copy")]}),"share"in navigator&&n("button",{type:"button",class:"quiet",disabled:t===void 0,onClick:()=>{navigator.share({url:r}).catch(()=>{})},children:m("share")}),n("span",{class:"note",role:"status",children:l})]})]})}function At({role:t,revoke:e,start:o}){let[i,r]=v("idle");return n("div",{class:"door-actions",children:[n("button",{type:"button",class:i==="asked"?"primary leave":"quiet",onClick:()=>{r(i==="asked"?"idle":"asked"),i==="asked"&&o(e().then(()=>r("done")))},children:i==="asked"?m("revokeSure"):m(t==="guest"?"revokeGuests":"revokeHosts")}),n("span",{class:"note",role:"status",children:i==="done"&&m("revoked")})]})}function Tt({token:t}){return`${ae(ue(),J(t)??"")}#token=${t}`}function Et({expiresAt:t},e){let o=new Date(Number(t)*1e3).toLocaleString(D(),{dateStyle:"medium",timeStyle:"short"});return m(e==="guest"?"guestLinkNote":"hostLinkNote",{date:o})}var Lt=t=>`\u2068${t}\u2069`;function We({state:t}){let e=t.door.waiting??[],[o]=e;return o===void 0?null:e.length===1?n("div",{class:"banner door-banner",children:[n("span",{role:"status",children:m("oneWaits",{name:Lt(R(o))})}),n(B,{state:t,visitor:o,admitted:!1}),n(B,{state:t,visitor:o,admitted:!0})]},o.identity):n("div",{class:"banner door-banner",children:[n("span",{role:"status",children:m("manyWait",{count:e.length})}),n("button",{type:"button",class:"primary",onClick:()=>t.call.showPeople(),children:m("view")})]},"many")}function Ve({state:t}){let{waiting:e=[],denied:o=[]}=t.door;return n(x,{children:[e.length>0&&n("section",{class:"door-list","aria-label":m("waitingRoom"),children:[n("div",{class:"door-row",children:[n("h3",{children:m("waitingRoom")}),n("button",{type:"button",class:"quiet",onClick:()=>t.report(t.admit(e,!0)),children:m("admitAll")})]}),n("ul",{children:e.map(i=>n("li",{class:"door-row",children:[n("bdi",{children:R(i)}),n(B,{state:t,visitor:i,admitted:!1}),n(B,{state:t,visitor:i,admitted:!0})]},i.identity))})]}),o.length>0&&n("details",{class:"door-list",children:[n("summary",{children:m("keptOut")}),n("ul",{children:o.map(i=>n("li",{class:"door-row",children:[n("bdi",{children:R(i)}),n(B,{state:t,visitor:i,admitted:!0})]},i.identity))})]})]})}function B({state:t,visitor:e,admitted:o}){let i=m(o?"admitNamed":"denyNamed",{name:R(e)});return n("button",{type:"button",class:o?"primary":"quiet","aria-label":i,onClick:()=>t.report(t.admit([e],o)),children:m(o?"admit":"deny")})}function Ue(t){W(Fe);let e=new j(t);return{more:()=>t.isHost()?Dt(e):[],people:()=>t.isHost()&&n(Ve,{state:e}),mark:()=>e.door.locked===!0&&n("span",{class:"door-mark",title:m("locked"),children:[n(P,{name:"lock"}),n("span",{class:"hidden",children:m("locked")})]}),notice:()=>n(x,{children:[n(We,{state:e}),n(Ne,{state:e})]}),invite:()=>t.showDialog(m("invite"),()=>t.isHost()?n(Xe,{state:e}):n(He,{})),close:()=>e.close()}}function Dt(t){let{call:e}=t,{locked:o=!1,waitingRoom:i=!1}=t.door,r=async()=>{await t.set({locked:!o}),e.say(m(o?"lockOff":"lockOn"))},l=async()=>{await t.set({waitingRoom:!i}),e.say(m(i?"waitingRoomOff":"waitingRoomOn"))},a=()=>e.showDialog(m("breakouts"),s=>n(Be,{state:t,close:s}));return[{label:m("waitingRoom"),icon:"door",checked:i,run:l},{label:m("lock"),icon:"lock",checked:o,run:r},{label:m("breakouts"),icon:"rooms",run:a}]}var qe={blur:"Blur background",noise:"Suppress noise",failed:"This effect does not run in this browser."};var Z=H(qe,{de:()=>import("./part-3W5WXUP6.js"),es:()=>import("./part-6XGWPZJI.js"),zh:()=>import("./part-DALW77PB.js"),ar:()=>import("./part-75ODMZQN.js")});function Ge(t){let e=new Set,o=(i,r,l)=>{if(i===void 0||i.isMuted||e.has(i))return[];let a=i.getProcessor()!==void 0;return[{...r,checked:a,run:async()=>{e.add(i);try{await(a?i.stopProcessor():l())}catch(d){console.warn(d),t.say(Z("failed"))}e.delete(i),t.redraw()}}]};return{more:()=>{let i=t.room.localParticipant.getTrackPublication(y.Source.Camera)?.videoTrack,r=t.room.localParticipant.getTrackPublication(y.Source.Microphone)?.audioTrack,l=async()=>i?.setProcessor(new(await import("./part-QUYVYGKG.js")).BackgroundBlur),a=async()=>r?.setProcessor(new(await import("./part-2XAE5MLO.js")).NoiseSuppression);return[...o(i,{label:Z("blur"),icon:"image"},l),...o(r,{label:Z("noise"),icon:"mic"},a)]}}}var $e=[Se,Ue,Ge];function ze(t,e){let o={...e,text:e.text.slice(-400)},r=(t.some(({key:a})=>a===e.key)?t.map(a=>a.key===e.key?o:a):[...t,o]).filter(({text:a})=>a.trim()!=="");if(r.length<=3)return r;let l=r.find(a=>a.name===e.name&&a!==o)??r[0];return r.filter(a=>a!==l)}function Ke(t,e){return t.filter(({at:o})=>e-o<8e3)}var Ot="lk.transcription",_t="lk.segment_id",Nt="lk.transcribed_track_id",Bt=1e3;function Ye({room:t,redraw:e}){let o=le("call.captions")==="on",i=[],r=!1,l=async(u,g)=>{let{id:p,attributes:k={}}=u.info,h=Ft(t,g,k[Nt]),S=h===void 0?g:C(h),ee=JSON.stringify([g,k[_t]??p]),F="",se=()=>{i=ze(i,{key:ee,name:S,text:F,at:performance.now()}),r=!0,o&&e()};for await(let rt of u)F=(F+rt).slice(-400),se();F===""&&se()};t.registerTextStreamHandler(Ot,(u,{identity:g})=>{l(u,g).catch(()=>{})});let a=setInterval(()=>{let u=Ke(i,performance.now());u.length<i.length&&e(),i=u},Bt),s=()=>{o=!o,ce("call.captions",o?"on":"off")},d=()=>r||[...t.remoteParticipants.values()].some(({isAgent:u})=>u);return{more:()=>[{label:c("captions"),icon:"captions",checked:o,run:s}],notice:()=>o&&n(Ht,{lines:i,hasWriter:d()}),close:()=>clearInterval(a)}}function Ft(t,e,o){let i=t.getParticipantByIdentity(e);return i?.isAgent!==!0||o===void 0?i:[t.localParticipant,...t.remoteParticipants.values()].find(({trackPublications:l})=>l.has(o))??i}function Ht({lines:t,hasWriter:e}){return n("section",{class:"call-captions","aria-label":c("captions"),children:[t.length===0&&n("p",{class:"note",children:c(e?"captions":"noCaptions")}),t.map(({key:o,name:i,text:r})=>n("p",{dir:"auto",children:[n("bdi",{class:"caption-name",children:i})," ",r]},o))]})}var Xt=4,Jt=10,Wt=1e3;function Qe(t){return{personMenu:e=>t.isHost()?Vt(t,e):[],people:()=>t.isHost()&&n(Ut,{call:t})}}function Vt(t,{identity:e,name:o,local:i,microphoneOn:r,maySpeak:l,hand:a}){let s=()=>O(t,{title:c("removeQuestion",{name:o}),text:c("removeText"),action:c("remove"),danger:!0,run:()=>Oe(t,e)});return[!i&&r&&{label:c("mute"),icon:"micOff",run:()=>Ze(t,e)},!i&&l&&{label:c("keepMuted"),icon:"soundOff",run:()=>_(t,e,!0)},!l&&{label:c("allowUnmute"),icon:"mic",run:()=>_(t,e,!1)},!i&&a!==void 0&&{label:c("lowerTheirHand"),icon:"hand",run:()=>et(t,e)},!i&&{label:c("removeFromCall"),icon:"out",danger:!0,run:s}].filter(u=>u!==!1)}function Ut({call:t}){let e=()=>t.people().filter(({local:s})=>!s),o=e().filter(s=>qt(t,s)),i=t.people().filter(({hand:s})=>s!==void 0);if(e().length===0)return null;let r=s=>je(t,e(),d=>s?_(t,d,!0):Ze(t,d)),l=()=>O(t,{title:c("muteAllQuestion"),text:c("muteAllText"),option:c("muteAllKeep"),action:c("muteAll"),run:r}),a=(s,d,u)=>{let g=()=>{je(t,d,u).catch(p=>t.say(p.message))};return d.length>0&&n("button",{type:"button",class:"quiet",onClick:g,children:s})};return n("div",{class:"host-actions",children:[n("button",{type:"button",class:"quiet",onClick:l,children:c("muteAll")}),a(c("allowAll"),o,s=>_(t,s,!1)),a(c("lowerAll"),i,s=>et(t,s))]})}function qt({room:t},{identity:e,maySpeak:o}){return!o&&t.getParticipantByIdentity(e)?.permissions?.canPublish===!0}async function Ze(t,e){let o=t.room.getParticipantByIdentity(e)?.audioTrackPublications.values()??[];for(let{trackSid:i,source:r,isMuted:l}of[...o])l||r===y.Source.ScreenShareAudio||await t.api().room("MutePublishedTrack",{room:t.room.name,identity:e,trackSid:i,muted:!0})}async function et(t,e){await t.api().room("UpdateParticipant",{room:t.room.name,identity:e,attributes:{[X]:""}})}async function je(t,e,o){let i=e.map(({identity:a})=>a),r=[],l=async()=>{for(;i.length>0;){let a=i.shift()??"";await Gt(o,a).catch(s=>{t.room.getParticipantByIdentity(a)===void 0||r.push(s)})}};if(await Promise.all(Array.from({length:Xt},l)),r.length>0)throw r[0]}async function Gt(t,e){for(let o=1;;o+=1)try{return await t(e)}catch(i){if(!(i instanceof b)||i.status!==429||o===Jt)throw i;await new Promise(r=>setTimeout(r,Wt))}}var $t=[f.TrackMuted,f.TrackUnmuted,f.LocalTrackPublished,f.LocalTrackUnpublished,f.ActiveDeviceChanged],zt=150,Kt=.02,tt=6,Yt=6e4;function ot({room:t,say:e}){let o,i=-1/0,r=()=>{performance.now()-i<Yt||t.remoteParticipants.size===0||(i=performance.now(),e(c(he()?"youAreMuted":"youAreMutedKeys")))},l=s=>{s!==o?.track&&(o?.stop(),o=s&&{track:s,stop:jt(s,r)})},a=()=>{let s=t.localParticipant.getTrackPublication(y.Source.Microphone),d=s?.isMuted?s.track?.mediaStream?.getAudioTracks()[0]:void 0;l(d?.readyState==="live"?d:void 0)};for(let s of $t)t.on(s,a);return a(),{close:()=>l(void 0)}}function jt(t,e){let o=t.clone();o.enabled=!0;let i=new AudioContext,r=new AnalyserNode(i);i.createMediaStreamSource(new MediaStream([o])).connect(r);let l=new Float32Array(r.fftSize),a=0,s=setInterval(()=>{r.getFloatTimeDomainData(l),a=Math.hypot(...l)/Math.sqrt(l.length)>Kt?Math.min(a+1,tt):Math.max(a-1,0),a===tt&&e()},zt);return()=>{clearInterval(s),o.stop(),i.close().catch(()=>{})}}var L=class{constructor(e){this.say=e}say;names=[];timer;add(e){this.names.push(e),this.timer===void 0&&this.flush()}close(){clearTimeout(this.timer)}flush(){let[e,...o]=this.names.splice(0);this.timer=void 0,e!==void 0&&(this.say(e,o.length+1),this.timer=setTimeout(()=>this.flush(),1e4))}};function it({room:t,say:e}){let o=new L((s,d)=>e(d===1?c("joined",{name:s}):c("manyJoined",{count:d}))),i=new L((s,d)=>e(d===1?c("left",{name:s}):c("manyLeft",{count:d}))),r=new L((s,d)=>e(d===1?c("raised",{name:s}):c("manyRaised",{count:d})));t.on(f.ParticipantConnected,s=>o.add(C(s))),t.on(f.ParticipantDisconnected,s=>i.add(C(s))),t.on(f.ParticipantAttributesChanged,(s,d)=>{s[X]&&!d.isLocal&&r.add(C(d))});let l=t.localParticipant;t.engine.on("remoteMute",(s,d)=>{let u=l.trackPublications.get(s);d&&u?.source===y.Source.Microphone&&!u.isMuted&&e(c("hostMutedYou"))});let a=te(l,y.Source.Microphone);return t.on(f.ParticipantPermissionsChanged,()=>{let s=te(l,y.Source.Microphone);s!==a&&e(c(s?"youMaySpeak":"youMayNotSpeak")),a=s}),{close:()=>{for(let s of[o,i,r])s.close()}}}var nt="stoa.egress",Qt=16;function Rn(t,e,o,i){W(De);let r=Zt(t,()=>e().token,o,i),l=()=>{t.localParticipant.publishData(new Uint8Array,{reliable:!0,topic:nt}).catch(()=>{})},a=async({identity:p,guest:k,sentAt:h})=>{await r.api().ask("POST",`/v1/rooms/${encodeURIComponent(t.name)}/live/deletions`,{who:p,guest:k,at:h})},s=()=>{o.withChat(p=>p.setAudience({isOnAir:d.isOnAir,deleteMessage:r.isHost()?a:void 0})),i()},d=new $({...r,redraw:s,name:()=>t.name,isCaptured:()=>t.isRecording,announce:l});t.on(f.RecordingStatusChanged,()=>d.changed()),t.on(f.Reconnected,()=>d.changed());let u=()=>new U({...e(),room:t.name,identity:t.localParticipant.identity},o.twins,{earlier:p=>o.addEarlier(p),message:p=>o.addMessage(p,p.viewer===!0?c("viewerNamed",{name:p.name}):p.name),deleted:p=>o.withChat(k=>k.remove(p)),signal:p=>d.hear(p)}),g=u();return t.on(f.Moved,()=>{g.close(),g=u(),d.moved()}),t.on(f.DataReceived,(p,k,h,S)=>{S===nt&&d.changed(),!(S!==pe||k===void 0||p.length>Qt)&&o.reactions?.show(new TextDecoder().decode(p),C(k))}),o.features=[it(r),ot(r),Ye(r),...$e.map(p=>p(r)),d,Qe(r)],i(),{sent:p=>g.say(t.name,p.text),close:()=>{g.close();for(let p of o.features)p.close?.()}}}function Zt(t,e,o,i){return{room:t,token:e,api:()=>new V(e()),isHost:()=>I(e()).admit,say:r=>o.toasts.say(r),redraw:i,people:()=>o.people,showPeople:()=>o.openPanel("people"),showDialog:(r,l)=>o.showDialog(r,l)}}export{Rn as startMeeting};
