import{b as ve,s as ke}from"./part-TE765TJL.js";import{a as Ce}from"./part-6YLCHPAH.js";import{d as Se}from"./part-A74FNRXE.js";import{c as ie,d as ye,e as be,f as A,g as oe,h as ne,j as we}from"./part-L4ST5D6H.js";import{a as xe}from"./part-A536BZYO.js";import{a as v,b as ge,c as T}from"./part-2HOVOHXM.js";import{a as c}from"./part-MNNR2HW5.js";import"./part-R4P7MWWH.js";import{b as ae}from"./part-3WNBF7K3.js";import{c as pe}from"./part-4NMGWZZK.js";import"./part-FCIRS5PW.js";import{a as W}from"./part-NOPIZUOC.js";import{d as he}from"./part-UUFHYQKS.js";import{a as b,b as E,c as U}from"./part-7MAE7CPJ.js";import{a as P,b as M}from"./part-HYPTQDHY.js";import{b as x,d as n}from"./part-O54SZHGL.js";import{a as X,f as J,g as fe,i as C,j as te}from"./part-7M4UKG4W.js";import"./part-HM7KU333.js";import"./part-4NI57TXM.js";import{f,i as y}from"./part-QJ2TG2G6.js";import"./part-BYHADL6A.js";import"./part-OCTPFBOR.js";import"./part-PKNVFMG7.js";import{b as ue}from"./part-JCGCRTYA.js";import{a as me}from"./part-MAPWR3MI.js";import{c as de,d as ce,g as I,j as H,l as le}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var Pe="stoa.ask",dt="stoa.ask.back",ct="stoa.invited",Ae="stoa.declined",lt="stoa.deleted",ii=5*6e4,Re=10*6e4;function Me(t,e){let i=t.content?.text?.text?.slice(0,2e3);if(i===void 0||i==="")return;let{sender:o="",name:s="",at:d=0}=t;return{id:`live ${o} ${d} ${t.offset??0}`,identity:o,name:s===""?o:s,local:o===e&&t.guest===!0,text:i,sentAt:Number(d),viewer:t.viewer===!0,guest:t.guest===!0}}function Te(t){let{kind:e,data:i}=t.content?.custom??{};if(t.system!==!0||e!==lt)return;let{who:o,guest:s,at:d}=Le(i);return a=>a.identity===o&&(a.guest??!0)===s&&(d===0||d===a.sentAt)}function Ee(t){let{kind:e,data:i}=t.content?.custom??{},o=Number(t.at??0),{sender:s="",name:d=""}=t;if(e===Pe||e===dt)return t.guest!==!0?void 0:{kind:e===Pe?"asked":"withdrew",identity:s,name:d===""?"Somebody":d,at:o};if(t.system!==!0||e!==ct&&e!==Ae)return;let a=Le(i);if(typeof a.identity=="string")return e===Ae?{kind:"declined",identity:a.identity,at:o}:typeof a.invitation=="string"?{kind:"invited",identity:a.identity,invitation:a.invitation,at:o}:void 0}function Le(t){try{let e=Uint8Array.from(atob(t??""),o=>o.charCodeAt(0)),i=JSON.parse(new TextDecoder().decode(e));return typeof i=="object"&&i!==null?{...i}:{}}catch{return{}}}var V=class{constructor(e,i,o){this.twins=i;this.events=o;let{url:s,token:d,room:a,identity:r}=e,l=async u=>u?void 0:{token:d,device:"call"};this.link=new ke(ve(),s,l,{state:()=>{},connected:()=>{this.link.ask({liveJoin:{room:a}}).then(({state:u})=>this.entered(r,u?.messages??[]),()=>this.close())},push:({live:u})=>{if(u!==void 0)for(let g of this.fresh(r,u.messages??[]))this.events.message(g)}}),this.link.start()}twins;events;link;joined=!1;streamed(e){return this.twins.isNew("stream",e)}say(e,i){this.joined&&this.link.state.kind==="online"&&this.link.ask({liveSend:{room:e,content:{text:{text:i}}}}).catch(()=>{})}close(){this.link.end()}entered(e,i){let o=this.fresh(e,i);if(this.joined)for(let s of o)this.events.message(s);else this.events.earlier(o);this.joined=!0}fresh(e,i){let o=[];for(let s of i){let d=Ee(s);d!==void 0&&this.events.signal(d);let a=Te(s);a!==void 0&&(o=o.filter(l=>!a(l)),this.events.deleted(l=>l.sentAt<=Number(s.at??0)&&a(l)));let r=Me(s,e);r!==void 0&&this.twins.isNew("live",r)&&o.push(r)}return o}};var mt=5e3,ut=1e3;function O(t){let{roomAdmin:e,roomRecord:i}=pt(t);return{direct:e===!0||i===!0,admit:e===!0}}var q=class{constructor(e,i,o,s){this.room=e;this.token=i;this.isCaptured=o;this.changed=s}room;token;isCaptured;changed;audience;mix;isPossible=!1;timer;watched=!1;over=!1;turn=0;async look(){clearTimeout(this.timer);let e=++this.turn,i=!1;try{let o=await this.api().get(this.path("audience")),d=O(this.token()).direct&&(this.watched||A(this.mix)||o.live===!0||o.onAir===!0)?await this.find():void 0;if(e!==this.turn)return;this.audience=o,this.mix=d,this.isPossible=o.mixingDisabled!==!0}catch{i=!0,this.isPossible=!0,this.audience?.live!==!0&&(this.audience={recording:this.isCaptured(),onAir:this.audience?.onAir===!0})}this.over||(this.changed(),this.again(i))}watch(e){this.watched=e,e&&this.look()}async start(e){let i=await this.find();oe(i)&&i?.spec?.recording?.names===ie?await this.replace(i,{...e,onAir:!0,recording:{}}):await this.create({...e,onAir:!0}),await this.look()}async startRecording(){let e=await this.find();A(e)?e.spec?.recording===void 0&&await this.change({recording:{}}):await this.create({onAir:!1,layout:"screen",names:!0,recording:{names:ie}}),await this.look()}async stopRecording(){let e=await this.find();if(oe(e))return this.stop();A(e)&&await this.change({recording:null}),await this.look()}async change(e){this.mix=await this.api().ask("PATCH",this.path("egress"),e),this.changed()}async stop(){this.mix=await this.api().ask("DELETE",this.path("egress")),await this.look()}async admit(e){await this.api().ask("POST",this.path("invitations"),{identity:e})}async decline(e){await this.api().ask("DELETE",this.path(`invitations/${encodeURIComponent(e)}`))}close(){this.over=!0,clearTimeout(this.timer)}async replace(e,i){let o=()=>this.api().ask("DELETE",this.path(`egress/${e.id}`));try{await this.create(i)}catch(s){if(!(s instanceof b)||s.code!==be)throw s;return await o(),this.create(i)}await o()}async create(e){try{this.mix=await this.api().ask("POST",this.path("egress"),e)}catch(i){throw!(i instanceof b)||i.code!==ye?i:new b(i.status,void 0,c("noMixer"),"")}}again(e){clearTimeout(this.timer);let i=this.watched||A(this.mix)&&this.mix.state!=="live",o=e||this.isCaptured()||this.audience?.live===!0||this.audience?.onAir===!0||this.audience?.recording===!0||A(this.mix);(i||o)&&(this.timer=setTimeout(()=>{this.look()},i?ut:mt))}async find(){try{return await this.api().get(this.path("egress"))}catch(e){if(e instanceof b&&e.status===404)return;throw e}}api(){return new U(this.token())}path(e){return`/v1/rooms/${encodeURIComponent(this.room())}/${e}`}};function pt(t){try{let e=(t.split(".")[1]??"").replace(/-/g,"+").replace(/_/g,"/");return JSON.parse(atob(e)).video??{}}catch{return{}}}function _(t,e){t.showDialog(e.title,i=>n(ft,{question:e,close:i}))}function ft({question:t,close:e}){let[i,o]=v(!1),[s,d]=v(!1),[a,r]=v();return n("form",{class:"question",onSubmit:u=>{u.preventDefault(),!s&&(d(!0),t.run(i).then(e,g=>{r(E(g)),d(!1)}))},children:[n("p",{children:t.text}),t.option!==void 0&&n("label",{class:"check",children:[n("input",{type:"checkbox",checked:i,onChange:({currentTarget:u})=>o(u.checked)}),t.option]}),n(M,{problem:a}),n("div",{class:"settings-actions",children:[n("button",{type:"button",class:"quiet",onClick:e,children:me("cancel")}),n("button",{type:"submit",class:t.danger?"primary leave":"primary","aria-busy":s,children:t.action})]})]})}var ht=100,G=class{asking=new Map;take(e){let{identity:i,at:o}=e;e.kind!=="asked"?this.asking.delete(i):(this.asking.has(i)||this.asking.size<ht)&&this.asking.set(i,{identity:i,name:e.name,at:o})}waiting(e){for(let{identity:i,at:o}of this.asking.values())o+Re<=e&&this.asking.delete(i);return[...this.asking.values()].sort((i,o)=>i.at-o.at)}};var se=3,gt=1e3,$=class{constructor(e){this.page=e;this.broadcast=new q(e.name,e.token,e.isCaptured,()=>this.onChange()),this.broadcast.look()}page;broadcast;requests=new G;wasRecording=!1;wasOnAir=!1;isNews=!1;nextLook;lookedAt=-1/0;get isOnAir(){return this.wasOnAir}changed(){let e=()=>{this.nextLook=void 0,this.lookedAt=performance.now(),this.broadcast.look()};this.nextLook??=setTimeout(e,Math.max(0,this.lookedAt+gt-performance.now()))}moved(){this.wasRecording=!1,this.isNews=!1,this.changed()}hear(e){this.requests.take(e),this.page.redraw()}more(){let{audience:e,mix:i,isPossible:o}=this.broadcast;if(!this.rights().direct||!o)return[];let s=()=>_(this.page,{title:c("recordQuestion"),text:c("recordText"),action:c("record"),run:()=>this.setRecording(!0)});return[A(i)&&i.spec?.recording!==void 0?{label:c("stopRecording"),icon:"record",run:()=>this.setRecording(!1)}:{label:c("record"),icon:"record",run:s},{label:c(ne(e,i)?"liveStream":"goLive"),icon:"live",run:()=>this.openDialog()}]}mark(){return n(x,{children:[this.wasRecording&&n("span",{class:"recording-mark",role:"img","aria-label":c("recording"),title:c("isRecorded"),children:[n(P,{name:"record"}),n("span",{class:"wide-only",children:c("recording")})]}),this.liveMark()]})}notice(){let e=this.rights().admit?this.requests.waiting(Date.now()):[],i=()=>{this.isNews=!1,this.page.redraw()};return n(x,{children:[this.isNews&&n("p",{class:"banner sharing recording-news",role:"alert",children:[n("span",{children:c("isRecorded")}),n("button",{type:"button",class:"quiet",onClick:i,children:c("ok")})]}),e.length>0&&n("ul",{class:"asking","aria-label":c("askingViewers"),children:[e.slice(0,se).map(o=>this.request(o)),e.length>se&&n("li",{class:"banner",children:c("moreAsk",{count:e.length-se})})]})]})}close(){clearTimeout(this.nextLook),this.broadcast.close()}rights(){return O(this.page.token())}onChange(){let e=this.broadcast.audience?.recording===!0;e!==this.wasRecording&&(this.isNews=e,e||this.page.say(c("recordingStopped")));let i=this.broadcast.audience?.onAir===!0;i&&!this.wasOnAir&&this.rights().direct&&this.page.announce(),this.wasOnAir=i,this.wasRecording=e,this.page.redraw()}async setRecording(e){await(e?this.broadcast.startRecording():this.broadcast.stopRecording()),this.isNews=!1,this.page.announce()}async openDialog(){let{LiveForm:e}=await le(import("./part-YGPVZDQX.js"));this.page.showDialog(c("liveStream"),()=>n(e,{broadcast:this.broadcast}))}liveMark(){let{audience:e,mix:i,isPossible:o}=this.broadcast,s=()=>{this.openDialog().catch(l=>this.page.say(l.message))},{direct:d}=this.rights();if(!ne(e,i))return d&&o&&n("button",{type:"button",class:"quiet wide-only",onClick:s,children:[n(P,{name:"live"}),n("span",{children:c("goLive")})]});let a=c("liveWatching",{number:e?.viewers??0}),r=n(vt,{since:e?.since,viewers:e?.viewers??0});return d?n("button",{type:"button",class:"live-mark",title:a,onClick:s,children:r}):n("span",{class:"live-mark",role:"img",title:a,"aria-label":a,children:r})}request({identity:e,name:i}){let o=s=>()=>{s().catch(d=>this.page.say(d.message))};return n("li",{class:"banner",children:[n("span",{children:c("asksToJoin",{name:i})}),n("button",{type:"button",class:"primary","aria-label":c("acceptName",{name:i}),onClick:o(()=>this.broadcast.admit(e)),children:c("accept")}),n("button",{type:"button",class:"quiet","aria-label":c("declineName",{name:i}),onClick:o(()=>this.broadcast.decline(e)),children:c("decline")})]},e)}};function vt({since:t,viewers:e}){let[i,o]=v(Date.now);return T(()=>{let s=setInterval(()=>o(Date.now()),1e3);return()=>clearInterval(s)},[]),n(x,{children:[n(P,{name:"live"}),n("span",{children:c("live")}),t!==void 0&&n("span",{class:"wide-only",children:we(i-Number(t))}),t!==void 0&&n("span",{children:["\xB7 ",e.toLocaleString(I())]})]})}var Ie=`/* What goes out live: the mark, the dialog, and who asks to come in. */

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
`;var Oe={invite:"Invite people",linkFor:"Link for",guests:"Guests",hosts:"Hosts",validFor:"Valid for",link:"Invite link",guestLinkNote:"Anybody with this link can join until {date}.",hostLinkNote:"Anybody with this link can join as a host until {date}, and admit, mute and remove others.",copy:"Copy link",copied:"Link copied.",notCopied:"Select the link and copy it yourself.",share:"Share",revokeGuests:"Revoke all guest links",revokeHosts:"Revoke all host links",revokeSure:"Press again to revoke them",revoked:"The earlier links no longer work. The link above is new.",onlyHosts:"Only a host can invite people to this call.",waitingRoom:"Waiting room",waitingRoomChoice:"Guests wait until a host lets them in",waitingRoomOn:"The waiting room is on.",waitingRoomOff:"The waiting room is off.",lock:"Lock call",locked:"Locked",lockOn:"The call is locked. Nobody new can join.",lockOff:"The call is unlocked.",oneWaits:"{name} wants to join",manyWait:{one:"{count} person wants to join",other:"{count} people want to join"},view:"View",admit:"Admit",admitNamed:"Admit {name}",admitAll:"Admit all",deny:"Deny",denyNamed:"Deny {name}",keptOut:"Denied or removed",breakouts:"Breakout rooms",roomCount:"Number of rooms",distribute:"Assign people automatically",openRooms:"Open rooms",closeRooms:"Close all rooms",roomTitle:"Room {number}",mainRoom:"Main room",visit:"Join",visitNamed:"Join {room}",youAreHere:"You are here",roomOf:"Room of {name}",nobody:"Nobody else is here.",inBreakout:"You are in {room}",backToMain:"Return to main room",backInMain:"You are back in the main room.",breakoutsOver:"The breakout rooms are closed"};var m=H(Oe,{de:()=>import("./part-RPFMAZ46.js"),es:()=>import("./part-TE5WDORV.js"),zh:()=>import("./part-6ED7C2AR.js"),ar:()=>import("./part-MA3MATHM.js")});function z(t){let[,e]=ge(i=>i+1,0);T(()=>t.subscribe(()=>e()),[t])}function K(){let[t,e]=v();return[t,o=>{e(void 0),o.catch(s=>e(E(s)))}]}var yt=["5011","3031"];function w(t,e,i,o){let s=J(t.token())??t.room.name;return t.api().ask(e,`/v1/rooms/${encodeURIComponent(s)}/${i}`,o)}async function Y(t,e,i){await w(t,"PATCH",`visitors/${encodeURIComponent(e)}`,i)}async function _e(t,e){try{await Y(t,e,{admitted:!1})}catch(i){if(!(i instanceof b)||!yt.includes(i.code??""))throw i;await t.api().room("RemoveParticipant",{room:t.room.name,identity:e})}}function N(t,e,i){return Y(t,e,{muted:i})}var bt="stoa.door_changed",Ne="door",wt=5e3,xt=500,St=10;function R({name:t,identity:e}){return t??e}var j=class{constructor(e){this.call=e;e.room.on(f.DataReceived,this.onData).on(f.Reconnected,this.refreshSoon).on(f.Moved,this.onMoved),this.timer=setInterval(()=>{(e.isHost()||this.isInBreakout()||this.breakouts===void 0)&&this.refreshSoon()},wt),this.refreshSoon()}call;admission={};breakouts;listeners=new Set;timer;reading;isOutdated=!1;hasLookedForOwnRoom=!1;close(){clearInterval(this.timer),this.call.room.off(f.DataReceived,this.onData).off(f.Reconnected,this.refreshSoon).off(f.Moved,this.onMoved)}subscribe(e){return this.listeners.add(e),()=>this.listeners.delete(e)}isInBreakout(){return fe(this.call.room.name)!==this.call.room.name}async set(e){await w(this.call,"PATCH",Ne,e),await this.refresh()}async admit(e,i){for(let{identity:o}of e)await De(()=>Y(this.call,o,{admitted:i}));await this.refresh()}async openBreakouts(e,i){let o=Array.from({length:e},(r,l)=>m("roomTitle",{number:l+1})),{main:s,rooms:d=[]}=await w(this.call,"PUT","breakouts",{titles:o}),a=i?this.others(s):[];for(let[r,{identity:l}]of a.entries())await this.assign(l,(d[r%d.length]??s).room);await this.refresh()}async closeBreakouts(){await w(this.call,"DELETE","breakouts"),await this.refresh()}async move(e,i){await this.assign(e,i),await this.refresh()}moveSelf(e){return this.move(this.call.room.localParticipant.identity,e)}others({participants:e=[]}){return e.filter(({identity:i})=>i!==this.call.room.localParticipant.identity)}report(e){e.catch(i=>this.call.say(E(i).title))}async assign(e,i){await De(()=>w(this.call,"PUT",`breakouts/participants/${encodeURIComponent(e)}`,{room:i}))}onData=(e,i,o,s)=>{s===bt&&i===void 0&&this.call.isHost()&&this.refreshSoon()};onMoved=()=>{this.isInBreakout()||this.call.say(m("backInMain")),this.refreshSoon()};refreshSoon=()=>{this.refresh()};refresh(){return this.isOutdated=!0,this.reading??=this.readWhileOutdated().finally(()=>{this.reading=void 0}),this.reading}async readWhileOutdated(){for(;this.isOutdated;)this.isOutdated=!1,await this.read().catch(()=>{})}async read(){let e=this.call.isHost()?w(this.call,"GET",Ne):{};[this.admission,this.breakouts]=await Promise.all([e,w(this.call,"GET","breakouts")]);for(let s of this.listeners)s();this.call.redraw();let{assigned:i}=this.breakouts,o=!this.hasLookedForOwnRoom&&i!==void 0&&i!==this.call.room.name;this.hasLookedForOwnRoom=!0,o&&this.report(this.assign(this.call.room.localParticipant.identity,i))}};async function De(t){for(let e=1;;e+=1)try{await t();return}catch(i){if(!(i instanceof b)||i.status!==429||e===St)throw i;await new Promise(o=>setTimeout(o,xt))}}var Ct=50;function Be({state:t}){let{call:e,breakouts:i}=t;if(i===void 0||!t.isInBreakout())return null;if(i.main.room===e.room.name)return n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("breakoutsOver")}),n("button",{type:"button",class:"primary",onClick:()=>location.reload(),children:m("backToMain")})]});let o=i.rooms?.find(({room:s})=>s===e.room.name);return o===void 0?null:n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("inBreakout",{room:D(o)})}),e.isHost()&&n("button",{type:"button",class:"quiet",onClick:()=>t.report(t.moveSelf(i.main.room)),children:m("backToMain")})]})}function Fe({state:t,close:e}){z(t);let[i,o]=K(),{breakouts:s}=t,d=s?.rooms===void 0?[]:[s.main,...s.rooms];return n("div",{class:"admission-dialog",children:[d.length===0&&n(Pt,{state:t,start:o}),d.map(a=>n(At,{state:t,room:a,rooms:d,start:o,close:e},a.room)),n(M,{problem:i}),d.length>0&&n("button",{type:"button",class:"primary",onClick:()=>o(t.closeBreakouts().then(e)),children:m("closeRooms")})]})}function Pt({state:t,start:e}){let[i,o]=v("2"),[s,d]=v(!0);return n("form",{onSubmit:r=>{r.preventDefault(),e(t.openBreakouts(Number(i),s))},children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("roomCount")}),n("input",{type:"number",name:"count",required:!0,min:1,max:Ct,value:i,onInput:({currentTarget:r})=>o(r.value)})]}),n("label",{class:"admission-choice",children:[n("input",{type:"checkbox",checked:s,onChange:({currentTarget:r})=>d(r.checked)}),m("distribute")]}),n("button",{type:"submit",class:"primary",children:m("openRooms")})]})}function At({state:t,room:e,rooms:i,start:o,close:s}){let d=t.others(e);return n("section",{class:"breakout","aria-label":D(e),children:[n("div",{class:"admission-row",children:[n("h3",{children:n("bdi",{children:D(e)})}),e.room===t.call.room.name?n("span",{class:"note",children:m("youAreHere")}):n("button",{type:"button",class:"quiet","aria-label":m("visitNamed",{room:D(e)}),onClick:()=>o(t.moveSelf(e.room).then(s)),children:m("visit")})]}),d.length===0&&n("p",{class:"note",children:m("nobody")}),n("ul",{children:d.map(a=>n("li",{class:"admission-row",children:[n("bdi",{children:R(a)}),n("select",{"aria-label":m("roomOf",{name:R(a)}),value:e.room,onChange:({currentTarget:r})=>o(t.move(a.identity,r.value)),children:i.map(r=>n("option",{value:r.room,children:D(r)},r.room))})]},a.identity))})]})}function D({title:t}){return t??m("mainRoom")}var He=`/* Invitations, the waiting room and breakout rooms. */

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
`;var Q=86400,Mt=[{seconds:3600,count:1,unit:"hour"},{seconds:Q,count:1,unit:"day"},{seconds:7*Q,count:7,unit:"day"},{seconds:30*Q,count:30,unit:"day"}];function Xe(){let t=Ce();return n("div",{class:"admission-dialog",children:t===void 0?n("p",{children:m("onlyHosts")}):n(We,{link:t})})}function Je({state:t}){z(t);let[e,i]=K(),[o,s]=v("guest"),[d,a]=v(Q),[r,l]=v(0),[u,g]=v();T(()=>{let h=!0;return i(w(t.call,"POST","invite-links",{role:o,validFor:d}).then(S=>h&&g(S))),()=>{h=!1}},[o,d,r]);let p=h=>{g(void 0),h()},k=async()=>{await w(t.call,"DELETE",`invite-links/${o}`),p(()=>l(h=>h+1))};return n("div",{class:"admission-dialog",children:[n("div",{class:"admission-pair",children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("linkFor")}),n("select",{name:"role",value:o,onChange:({currentTarget:h})=>p(()=>s(h.value)),children:[n("option",{value:"guest",children:m("guests")}),n("option",{value:"host",children:m("hosts")})]})]}),n("label",{class:"field",children:[n("span",{class:"label",children:m("validFor")}),n("select",{value:d,onChange:({currentTarget:h})=>p(()=>a(Number(h.value))),children:Mt.map(({seconds:h,count:S,unit:ee})=>n("option",{value:h,children:S.toLocaleString(I(),{style:"unit",unit:ee,unitDisplay:"long"})},h))})]})]}),n(We,{link:u&&Et(u),note:u&&Lt(u,o)}),n("label",{class:"admission-choice",children:[n("input",{type:"checkbox",checked:t.admission.waitingRoom===!0,onChange:({currentTarget:h})=>i(t.set({waitingRoom:h.checked}))}),m("waitingRoomChoice")]}),n(Tt,{role:o,revoke:k,start:i},o),n(M,{problem:e})]})}function We({link:t,note:e}){let[i,o]=v(),s=t??"",d=i!==void 0&&i.link===t?m(i.isDone?"copied":"notCopied"):"";return n(x,{children:[n("label",{class:"field",children:[n("span",{class:"label",children:m("link")}),n("input",{type:"text",name:"link",dir:"ltr",readOnly:!0,value:s,onFocus:({currentTarget:a})=>a.select()})]}),e!==void 0&&n("p",{class:"note",children:e}),n("div",{class:"admission-actions",children:[n("button",{type:"button",class:"primary",disabled:t===void 0,onClick:()=>{xe(s).then(a=>o({link:s,isDone:a}))},children:[n(P,{name:"copy"}),m("copy")]}),"share"in navigator&&n("button",{type:"button",class:"quiet",disabled:t===void 0,onClick:()=>{navigator.share({url:s}).catch(()=>{})},children:m("share")}),n("span",{class:"note",role:"status",children:d})]})]})}function Tt({role:t,revoke:e,start:i}){let[o,s]=v("idle");return n("div",{class:"admission-actions",children:[n("button",{type:"button",class:o==="asked"?"primary leave":"quiet",onClick:()=>{s(o==="asked"?"idle":"asked"),o==="asked"&&i(e().then(()=>s("done")))},children:o==="asked"?m("revokeSure"):m(t==="guest"?"revokeGuests":"revokeHosts")}),n("span",{class:"note",role:"status",children:o==="done"&&m("revoked")})]})}function Et({token:t}){return`${ae(ue(),J(t)??"")}#token=${t}`}function Lt({expiresAt:t},e){let i=new Date(Number(t)*1e3).toLocaleString(I(),{dateStyle:"medium",timeStyle:"short"});return m(e==="guest"?"guestLinkNote":"hostLinkNote",{date:i})}var It=t=>`\u2068${t}\u2069`;function Ue({state:t}){let e=t.admission.waiting??[],[i]=e;return i===void 0?null:e.length===1?n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("oneWaits",{name:It(R(i))})}),n(B,{state:t,visitor:i,admitted:!1}),n(B,{state:t,visitor:i,admitted:!0})]},i.identity):n("div",{class:"banner admission-banner",children:[n("span",{role:"status",children:m("manyWait",{count:e.length})}),n("button",{type:"button",class:"primary",onClick:()=>t.call.showPeople(),children:m("view")})]},"many")}function Ve({state:t}){let{waiting:e=[],denied:i=[]}=t.admission;return n(x,{children:[e.length>0&&n("section",{class:"admission-list","aria-label":m("waitingRoom"),children:[n("div",{class:"admission-row",children:[n("h3",{children:m("waitingRoom")}),n("button",{type:"button",class:"quiet",onClick:()=>t.report(t.admit(e,!0)),children:m("admitAll")})]}),n("ul",{children:e.map(o=>n("li",{class:"admission-row",children:[n("bdi",{children:R(o)}),n(B,{state:t,visitor:o,admitted:!1}),n(B,{state:t,visitor:o,admitted:!0})]},o.identity))})]}),i.length>0&&n("details",{class:"admission-list",children:[n("summary",{children:m("keptOut")}),n("ul",{children:i.map(o=>n("li",{class:"admission-row",children:[n("bdi",{children:R(o)}),n(B,{state:t,visitor:o,admitted:!0})]},o.identity))})]})]})}function B({state:t,visitor:e,admitted:i}){let o=m(i?"admitNamed":"denyNamed",{name:R(e)});return n("button",{type:"button",class:i?"primary":"quiet","aria-label":o,onClick:()=>t.report(t.admit([e],i)),children:m(i?"admit":"deny")})}function qe(t){W(He);let e=new j(t);return{more:()=>t.isHost()?Ot(e):[],people:()=>t.isHost()&&n(Ve,{state:e}),mark:()=>e.admission.locked===!0&&n("span",{class:"admission-mark",title:m("locked"),children:[n(P,{name:"lock"}),n("span",{class:"hidden",children:m("locked")})]}),notice:()=>n(x,{children:[n(Ue,{state:e}),n(Be,{state:e})]}),invite:()=>t.showDialog(m("invite"),()=>t.isHost()?n(Je,{state:e}):n(Xe,{})),close:()=>e.close()}}function Ot(t){let{call:e}=t,{locked:i=!1,waitingRoom:o=!1}=t.admission,s=async()=>{await t.set({locked:!i}),e.say(m(i?"lockOff":"lockOn"))},d=async()=>{await t.set({waitingRoom:!o}),e.say(m(o?"waitingRoomOff":"waitingRoomOn"))},a=()=>e.showDialog(m("breakouts"),r=>n(Fe,{state:t,close:r}));return[{label:m("waitingRoom"),icon:"door",checked:o,run:d},{label:m("lock"),icon:"lock",checked:i,run:s},{label:m("breakouts"),icon:"rooms",run:a}]}var Ge={blur:"Blur background",noise:"Suppress noise",failed:"This effect does not run in this browser."};var Z=H(Ge,{de:()=>import("./part-3W5WXUP6.js"),es:()=>import("./part-6XGWPZJI.js"),zh:()=>import("./part-DALW77PB.js"),ar:()=>import("./part-75ODMZQN.js")});function $e(t){let e=new Set,i=(o,s,d)=>{if(o===void 0||o.isMuted||e.has(o))return[];let a=o.getProcessor()!==void 0;return[{...s,checked:a,run:async()=>{e.add(o);try{await(a?o.stopProcessor():d())}catch(l){console.warn(l),t.say(Z("failed"))}e.delete(o),t.redraw()}}]};return{more:()=>{let o=t.room.localParticipant.getTrackPublication(y.Source.Camera)?.videoTrack,s=t.room.localParticipant.getTrackPublication(y.Source.Microphone)?.audioTrack,d=async()=>o?.setProcessor(new(await import("./part-QUYVYGKG.js")).BackgroundBlur),a=async()=>s?.setProcessor(new(await import("./part-2XAE5MLO.js")).NoiseSuppression);return[...i(o,{label:Z("blur"),icon:"image"},d),...i(s,{label:Z("noise"),icon:"mic"},a)]}}}var ze=[Se,qe,$e];function Ke(t,e){let i={...e,text:e.text.slice(-400)},s=(t.some(({key:a})=>a===e.key)?t.map(a=>a.key===e.key?i:a):[...t,i]).filter(({text:a})=>a.trim()!=="");if(s.length<=3)return s;let d=s.find(a=>a.name===e.name&&a!==i)??s[0];return s.filter(a=>a!==d)}function Ye(t,e){return t.filter(({at:i})=>e-i<8e3)}var Nt="lk.transcription",Dt="lk.segment_id",Bt="lk.transcribed_track_id",Ft=1e3;function je({room:t,redraw:e}){let i=de("call.captions")==="on",o=[],s=!1,d=async(u,g)=>{let{id:p,attributes:k={}}=u.info,h=Ht(t,g,k[Bt]),S=h===void 0?g:C(h),ee=JSON.stringify([g,k[Dt]??p]),F="",re=()=>{o=Ke(o,{key:ee,name:S,text:F,at:performance.now()}),s=!0,i&&e()};for await(let rt of u)F=(F+rt).slice(-400),re();F===""&&re()};t.registerTextStreamHandler(Nt,(u,{identity:g})=>{d(u,g).catch(()=>{})});let a=setInterval(()=>{let u=Ye(o,performance.now());u.length<o.length&&e(),o=u},Ft),r=()=>{i=!i,ce("call.captions",i?"on":"off")},l=()=>s||[...t.remoteParticipants.values()].some(({isAgent:u})=>u);return{more:()=>[{label:c("captions"),icon:"captions",checked:i,run:r}],notice:()=>i&&n(Xt,{lines:o,hasWriter:l()}),close:()=>clearInterval(a)}}function Ht(t,e,i){let o=t.getParticipantByIdentity(e);return o?.isAgent!==!0||i===void 0?o:[t.localParticipant,...t.remoteParticipants.values()].find(({trackPublications:d})=>d.has(i))??o}function Xt({lines:t,hasWriter:e}){return n("section",{class:"call-captions","aria-label":c("captions"),children:[t.length===0&&n("p",{class:"note",children:c(e?"captions":"noCaptions")}),t.map(({key:i,name:o,text:s})=>n("p",{dir:"auto",children:[n("bdi",{class:"caption-name",children:o})," ",s]},i))]})}var Jt=4,Wt=10,Ut=1e3;function Ze(t){return{personMenu:e=>t.isHost()?Vt(t,e):[],people:()=>t.isHost()&&n(qt,{call:t})}}function Vt(t,{identity:e,name:i,local:o,microphoneOn:s,maySpeak:d,hand:a}){let r=()=>_(t,{title:c("removeQuestion",{name:i}),text:c("removeText"),action:c("remove"),danger:!0,run:()=>_e(t,e)});return[!o&&s&&{label:c("mute"),icon:"micOff",run:()=>et(t,e)},!o&&d&&{label:c("keepMuted"),icon:"soundOff",run:()=>N(t,e,!0)},!d&&{label:c("allowUnmute"),icon:"mic",run:()=>N(t,e,!1)},!o&&a!==void 0&&{label:c("lowerTheirHand"),icon:"hand",run:()=>tt(t,e)},!o&&{label:c("removeFromCall"),icon:"out",danger:!0,run:r}].filter(u=>u!==!1)}function qt({call:t}){let e=()=>t.people().filter(({local:r})=>!r),i=e().filter(r=>Gt(t,r)),o=t.people().filter(({hand:r})=>r!==void 0);if(e().length===0)return null;let s=r=>Qe(t,e(),l=>r?N(t,l,!0):et(t,l)),d=()=>_(t,{title:c("muteAllQuestion"),text:c("muteAllText"),option:c("muteAllKeep"),action:c("muteAll"),run:s}),a=(r,l,u)=>{let g=()=>{Qe(t,l,u).catch(p=>t.say(p.message))};return l.length>0&&n("button",{type:"button",class:"quiet",onClick:g,children:r})};return n("div",{class:"host-actions",children:[n("button",{type:"button",class:"quiet",onClick:d,children:c("muteAll")}),a(c("allowAll"),i,r=>N(t,r,!1)),a(c("lowerAll"),o,r=>tt(t,r))]})}function Gt({room:t},{identity:e,maySpeak:i}){return!i&&t.getParticipantByIdentity(e)?.permissions?.canPublish===!0}async function et(t,e){let i=t.room.getParticipantByIdentity(e)?.audioTrackPublications.values()??[];for(let{trackSid:o,source:s,isMuted:d}of[...i])d||s===y.Source.ScreenShareAudio||await t.api().room("MutePublishedTrack",{room:t.room.name,identity:e,trackSid:o,muted:!0})}async function tt(t,e){await t.api().room("UpdateParticipant",{room:t.room.name,identity:e,attributes:{[X]:""}})}async function Qe(t,e,i){let o=e.map(({identity:a})=>a),s=[],d=async()=>{for(;o.length>0;){let a=o.shift()??"";await $t(i,a).catch(r=>{t.room.getParticipantByIdentity(a)===void 0||s.push(r)})}};if(await Promise.all(Array.from({length:Jt},d)),s.length>0)throw s[0]}async function $t(t,e){for(let i=1;;i+=1)try{return await t(e)}catch(o){if(!(o instanceof b)||o.status!==429||i===Wt)throw o;await new Promise(s=>setTimeout(s,Ut))}}var zt=[f.TrackMuted,f.TrackUnmuted,f.LocalTrackPublished,f.LocalTrackUnpublished,f.ActiveDeviceChanged],Kt=150,Yt=.02,it=6,jt=6e4;function ot({room:t,say:e}){let i,o=-1/0,s=()=>{performance.now()-o<jt||t.remoteParticipants.size===0||(o=performance.now(),e(c(he()?"youAreMuted":"youAreMutedKeys")))},d=r=>{r!==i?.track&&(i?.stop(),i=r&&{track:r,stop:Qt(r,s)})},a=()=>{let r=t.localParticipant.getTrackPublication(y.Source.Microphone),l=r?.isMuted?r.track?.mediaStream?.getAudioTracks()[0]:void 0;d(l?.readyState==="live"?l:void 0)};for(let r of zt)t.on(r,a);return a(),{close:()=>d(void 0)}}function Qt(t,e){let i=t.clone();i.enabled=!0;let o=new AudioContext,s=new AnalyserNode(o);o.createMediaStreamSource(new MediaStream([i])).connect(s);let d=new Float32Array(s.fftSize),a=0,r=setInterval(()=>{s.getFloatTimeDomainData(d),a=Math.hypot(...d)/Math.sqrt(d.length)>Yt?Math.min(a+1,it):Math.max(a-1,0),a===it&&e()},Kt);return()=>{clearInterval(r),i.stop(),o.close().catch(()=>{})}}var L=class{constructor(e){this.say=e}say;names=[];timer;add(e){this.names.push(e),this.timer===void 0&&this.flush()}close(){clearTimeout(this.timer)}flush(){let[e,...i]=this.names.splice(0);this.timer=void 0,e!==void 0&&(this.say(e,i.length+1),this.timer=setTimeout(()=>this.flush(),1e4))}};function nt({room:t,say:e}){let i=new L((r,l)=>e(l===1?c("joined",{name:r}):c("manyJoined",{count:l}))),o=new L((r,l)=>e(l===1?c("left",{name:r}):c("manyLeft",{count:l}))),s=new L((r,l)=>e(l===1?c("raised",{name:r}):c("manyRaised",{count:l})));t.on(f.ParticipantConnected,r=>i.add(C(r))),t.on(f.ParticipantDisconnected,r=>o.add(C(r))),t.on(f.ParticipantAttributesChanged,(r,l)=>{r[X]&&!l.isLocal&&s.add(C(l))});let d=t.localParticipant;t.engine.on("remoteMute",(r,l)=>{let u=d.trackPublications.get(r);l&&u?.source===y.Source.Microphone&&!u.isMuted&&e(c("hostMutedYou"))});let a=te(d,y.Source.Microphone);return t.on(f.ParticipantPermissionsChanged,()=>{let r=te(d,y.Source.Microphone);r!==a&&e(c(r?"youMaySpeak":"youMayNotSpeak")),a=r}),{close:()=>{for(let r of[i,o,s])r.close()}}}var st="stoa.egress",Zt=16;function Mn(t,e,i,o){W(Ie);let s=ei(t,()=>e().token,i,o),d=()=>{t.localParticipant.publishData(new Uint8Array,{reliable:!0,topic:st}).catch(()=>{})},a=async({identity:p,guest:k,sentAt:h})=>{await s.api().ask("POST",`/v1/rooms/${encodeURIComponent(t.name)}/live/deletions`,{who:p,guest:k,at:h})},r=()=>{i.withChat(p=>p.setAudience({isOnAir:l.isOnAir,deleteMessage:s.isHost()?a:void 0})),o()},l=new $({...s,redraw:r,name:()=>t.name,isCaptured:()=>t.isRecording,announce:d});t.on(f.RecordingStatusChanged,()=>l.changed()),t.on(f.Reconnected,()=>l.changed());let u=()=>new V({...e(),room:t.name,identity:t.localParticipant.identity},i.twins,{earlier:p=>i.addEarlier(p),message:p=>i.addMessage(p,p.viewer===!0?c("viewerNamed",{name:p.name}):p.name),deleted:p=>i.withChat(k=>k.remove(p)),signal:p=>l.hear(p)}),g=u();return t.on(f.Moved,()=>{g.close(),g=u(),l.moved()}),t.on(f.DataReceived,(p,k,h,S)=>{S===st&&l.changed(),!(S!==pe||k===void 0||p.length>Zt)&&i.reactions?.show(new TextDecoder().decode(p),C(k))}),i.features=[nt(s),ot(s),je(s),...ze.map(p=>p(s)),l,Ze(s)],o(),{sent:p=>g.say(t.name,p.text),close:()=>{g.close();for(let p of i.features)p.close?.()}}}function ei(t,e,i,o){return{room:t,token:e,api:()=>new U(e()),isHost:()=>O(e()).admit,say:s=>i.toasts.say(s),redraw:o,people:()=>i.people,showPeople:()=>i.openPanel("people"),showDialog:(s,d)=>i.showDialog(s,d)}}export{Mn as startMeeting};
