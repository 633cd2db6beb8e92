import{a as ge,g as ve}from"./part-SC7ARXJR.js";import{a as Se}from"./part-OLODVRT4.js";import{d as xe}from"./part-GDXS474P.js";import{c as ke,d as ye,e as C,f as oe,g as ie,i as be}from"./part-LQGMMO47.js";import{a as we}from"./part-A536BZYO.js";import{a as h,b as he,c as T}from"./part-2HOVOHXM.js";import{a as c}from"./part-CBE2FVUG.js";import"./part-R4P7MWWH.js";import{b as se}from"./part-3WNBF7K3.js";import{c as ue}from"./part-4NMGWZZK.js";import"./part-DGRQGM3H.js";import{a as W}from"./part-NOPIZUOC.js";import{d as fe}from"./part-UUFHYQKS.js";import{a as b,b as A,c as V}from"./part-7MAE7CPJ.js";import{a as S,b as M}from"./part-HYPTQDHY.js";import{b as y,d as i}from"./part-O54SZHGL.js";import{a as X,f as J,g as pe,i as x,j as te}from"./part-7M4UKG4W.js";import"./part-HM7KU333.js";import"./part-4NI57TXM.js";import{f as p,i as v}from"./part-QJ2TG2G6.js";import"./part-BYHADL6A.js";import"./part-OCTPFBOR.js";import"./part-PKNVFMG7.js";import{b as me}from"./part-JCGCRTYA.js";import{a as de}from"./part-MAPWR3MI.js";import{c as ae,d as le,g as I,j as H,l as ce}from"./part-FXQVGW5Z.js";import"./part-PBE4OPS7.js";var Ce="stoa.ask",nt="stoa.ask.back",rt="stoa.invited",Pe="stoa.declined",Qt=5*6e4,Re=10*6e4;function Me(t,e){let o=t.content?.text?.text?.slice(0,2e3);if(o===void 0||o==="")return;let{sender:n="",name:r="",at:l=0}=t;return{id:`live ${n} ${l} ${t.offset??0}`,identity:n,name:r===""?n:r,local:n===e&&t.guest===!0,text:o,sentAt:Number(l)}}function Te(t){let{kind:e,data:o}=t.content?.custom??{},n=Number(t.at??0),{sender:r="",name:l=""}=t;if(e===Ce||e===nt)return t.guest!==!0?void 0:{kind:e===Ce?"asked":"withdrew",identity:r,name:l===""?"Somebody":l,at:n};if(t.system!==!0||e!==rt&&e!==Pe)return;let a=st(o);if(typeof a.identity=="string")return e===Pe?{kind:"declined",identity:a.identity,at:n}:typeof a.invitation=="string"?{kind:"invited",identity:a.identity,invitation:a.invitation,at:n}:void 0}function st(t){try{let e=Uint8Array.from(atob(t??""),n=>n.charCodeAt(0)),o=JSON.parse(new TextDecoder().decode(e));return typeof o=="object"&&o!==null?{...o}:{}}catch{return{}}}var U=class{constructor(e,o,n){this.twins=o;this.events=n;let{url:r,token:l,room:a,identity:s}=e,u=async m=>m?void 0:{token:l,device:"call"};this.link=new ve(ge(),r,u,{state:()=>{},connected:()=>{this.link.ask({liveJoin:{room:a}}).then(({state:m})=>this.entered(s,m?.messages??[]),()=>this.close())},push:({live:m})=>{if(m!==void 0)for(let g of this.fresh(s,m.messages??[]))this.events.message(g)}}),this.link.start()}twins;events;link;joined=!1;streamed(e){return this.twins.isNew("stream",e)}say(e,o){this.joined&&this.link.state.kind==="online"&&this.link.ask({liveSend:{room:e,content:{text:{text:o}}}}).catch(()=>{})}close(){this.link.end()}entered(e,o){let n=this.fresh(e,o);if(this.joined)for(let r of n)this.events.message(r);else this.events.earlier(n);this.joined=!0}fresh(e,o){return o.flatMap(n=>{let r=Te(n);r!==void 0&&this.events.signal(r);let l=Me(n,e);return l!==void 0&&this.twins.isNew("live",l)?[l]:[]})}};var at=5e3,lt=1e3;function D(t){let{roomAdmin:e,roomRecord:o}=ct(t);return{direct:e===!0||o===!0,admit:e===!0}}var q=class{constructor(e,o,n,r){this.room=e;this.token=o;this.isCaptured=n;this.changed=r}room;token;isCaptured;changed;audience;mix;isPossible=!1;timer;watched=!1;over=!1;turn=0;async look(){clearTimeout(this.timer);let e=++this.turn,o=!1;try{let n=await this.api().get(this.path("audience")),l=D(this.token()).direct&&(this.watched||C(this.mix)||n.live===!0)?await this.find():void 0;if(e!==this.turn)return;this.audience=n,this.mix=l,this.isPossible=n.mixingDisabled!==!0}catch{o=!0,this.isPossible=!0,this.audience?.live!==!0&&(this.audience={recording:this.isCaptured()})}this.over||(this.changed(),this.again(o))}watch(e){this.watched=e,e&&this.look()}async start(e){oe(await this.find())?await this.change({...e,recording:{}}):await this.create(e),await this.look()}async startRecording(){let e=await this.find();C(e)?e.spec?.recording===void 0&&await this.change({recording:{}}):await this.create({layout:"screen",names:!0,recording:{names:ke}}),await this.look()}async stopRecording(){let e=await this.find();if(oe(e))return this.stop();C(e)&&await this.change({recording:null}),await this.look()}async change(e){this.mix=await this.api().ask("PATCH",this.path("egress"),e),this.changed()}async stop(){this.mix=await this.api().ask("DELETE",this.path("egress")),await this.look()}async admit(e){await this.api().ask("POST",this.path("invitations"),{identity:e})}async decline(e){await this.api().ask("DELETE",this.path(`invitations/${encodeURIComponent(e)}`))}close(){this.over=!0,clearTimeout(this.timer)}async create(e){try{this.mix=await this.api().ask("POST",this.path("egress"),e)}catch(o){throw!(o instanceof b)||o.code!==ye?o:new b(o.status,void 0,c("noMixer"),"")}}again(e){clearTimeout(this.timer);let o=this.watched||C(this.mix)&&this.mix.state!=="live",n=e||this.isCaptured()||this.audience?.live===!0||this.audience?.recording===!0||C(this.mix);(o||n)&&(this.timer=setTimeout(()=>{this.look()},o?lt:at))}async find(){try{return await this.api().get(this.path("egress"))}catch(e){if(e instanceof b&&e.status===404)return;throw e}}api(){return new V(this.token())}path(e){return`/v1/rooms/${encodeURIComponent(this.room())}/${e}`}};function ct(t){try{let e=(t.split(".")[1]??"").replace(/-/g,"+").replace(/_/g,"/");return JSON.parse(atob(e)).video??{}}catch{return{}}}function _(t,e){t.showDialog(e.title,o=>i(dt,{question:e,close:o}))}function dt({question:t,close:e}){let[o,n]=h(!1),[r,l]=h(!1),[a,s]=h();return i("form",{class:"question",onSubmit:m=>{m.preventDefault(),!r&&(l(!0),t.run(o).then(e,g=>{s(A(g)),l(!1)}))},children:[i("p",{children:t.text}),t.option!==void 0&&i("label",{class:"check",children:[i("input",{type:"checkbox",checked:o,onChange:({currentTarget:m})=>n(m.checked)}),t.option]}),i(M,{problem:a}),i("div",{class:"settings-actions",children:[i("button",{type:"button",class:"quiet",onClick:e,children:de("cancel")}),i("button",{type:"submit",class:t.danger?"primary leave":"primary","aria-busy":r,children:t.action})]})]})}var mt=100,G=class{asking=new Map;take(e){let{identity:o,at:n}=e;e.kind!=="asked"?this.asking.delete(o):(this.asking.has(o)||this.asking.size<mt)&&this.asking.set(o,{identity:o,name:e.name,at:n})}waiting(e){for(let{identity:o,at:n}of this.asking.values())n+Re<=e&&this.asking.delete(o);return[...this.asking.values()].sort((o,n)=>o.at-n.at)}};var ne=3,ut=1e3,$=class{constructor(e){this.page=e;this.broadcast=new q(e.name,e.token,e.isCaptured,()=>this.onChange()),this.broadcast.look()}page;broadcast;requests=new G;wasRecording=!1;isNews=!1;nextLook;lookedAt=-1/0;changed(){let e=()=>{this.nextLook=void 0,this.lookedAt=performance.now(),this.broadcast.look()};this.nextLook??=setTimeout(e,Math.max(0,this.lookedAt+ut-performance.now()))}moved(){this.wasRecording=!1,this.isNews=!1,this.changed()}hear(e){this.requests.take(e),this.page.redraw()}more(){let{audience:e,mix:o,isPossible:n}=this.broadcast;if(!this.rights().direct||!n)return[];let r=()=>_(this.page,{title:c("recordQuestion"),text:c("recordText"),action:c("record"),run:()=>this.setRecording(!0)});return[C(o)&&o.spec?.recording!==void 0?{label:c("stopRecording"),icon:"record",run:()=>this.setRecording(!1)}:{label:c("record"),icon:"record",run:r},{label:c(ie(e,o)?"liveStream":"goLive"),icon:"live",run:()=>this.openDialog()}]}mark(){return i(y,{children:[this.wasRecording&&i("span",{class:"recording-mark",role:"img","aria-label":c("recording"),title:c("isRecorded"),children:[i(S,{name:"record"}),i("span",{class:"wide-only",children:c("recording")})]}),this.liveMark()]})}notice(){let e=this.rights().admit?this.requests.waiting(Date.now()):[],o=()=>{this.isNews=!1,this.page.redraw()};return i(y,{children:[this.isNews&&i("p",{class:"banner sharing recording-news",role:"alert",children:[i("span",{children:c("isRecorded")}),i("button",{type:"button",class:"quiet",onClick:o,children:c("ok")})]}),e.length>0&&i("ul",{class:"asking","aria-label":c("askingViewers"),children:[e.slice(0,ne).map(n=>this.request(n)),e.length>ne&&i("li",{class:"banner",children:c("moreAsk",{count:e.length-ne})})]})]})}close(){clearTimeout(this.nextLook),this.broadcast.close()}rights(){return D(this.page.token())}onChange(){let e=this.broadcast.audience?.recording===!0;e!==this.wasRecording&&(this.isNews=e,e||this.page.say(c("recordingStopped"))),this.wasRecording=e,this.page.redraw()}async setRecording(e){await(e?this.broadcast.startRecording():this.broadcast.stopRecording()),this.isNews=!1,this.page.announce()}async openDialog(){let{LiveForm:e}=await ce(import("./part-WJQEUJAA.js"));this.page.showDialog(c("liveStream"),()=>i(e,{broadcast:this.broadcast}))}liveMark(){let{audience:e,mix:o,isPossible:n}=this.broadcast,r=()=>{this.openDialog().catch(u=>this.page.say(u.message))},{direct:l}=this.rights();if(!ie(e,o))return l&&n&&i("button",{type:"button",class:"quiet wide-only",onClick:r,children:[i(S,{name:"live"}),i("span",{children:c("goLive")})]});let a=c("liveWatching",{number:e?.viewers??0}),s=i(pt,{since:e?.since,viewers:e?.viewers??0});return l?i("button",{type:"button",class:"live-mark",title:a,onClick:r,children:s}):i("span",{class:"live-mark",role:"img",title:a,"aria-label":a,children:s})}request({identity:e,name:o}){let n=r=>()=>{r().catch(l=>this.page.say(l.message))};return i("li",{class:"banner",children:[i("span",{children:c("asksToJoin",{name:o})}),i("button",{type:"button",class:"primary","aria-label":c("acceptName",{name:o}),onClick:n(()=>this.broadcast.admit(e)),children:c("accept")}),i("button",{type:"button",class:"quiet","aria-label":c("declineName",{name:o}),onClick:n(()=>this.broadcast.decline(e)),children:c("decline")})]},e)}};function pt({since:t,viewers:e}){let[o,n]=h(Date.now);return T(()=>{let r=setInterval(()=>n(Date.now()),1e3);return()=>clearInterval(r)},[]),i(y,{children:[i(S,{name:"live"}),i("span",{children:c("live")}),t!==void 0&&i("span",{class:"wide-only",children:be(o-Number(t))}),t!==void 0&&i("span",{children:["\xB7 ",e.toLocaleString(I())]})]})}var Ae=`/* What goes out live: the mark, the dialog, and who asks to come in. */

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
`;var Ee={invite:"Invite people",linkFor:"Link for",guests:"Guests",hosts:"Hosts",validFor:"Valid for",link:"Invite link",guestLinkNote:"Anybody with this link can join until {date}.",hostLinkNote:"Anybody with this link can join as a host until {date}, and admit, mute and remove others.",copy:"Copy link",copied:"Link copied.",notCopied:"Select the link and copy it yourself.",share:"Share",revokeGuests:"Revoke all guest links",revokeHosts:"Revoke all host links",revokeSure:"Press again to revoke them",revoked:"The earlier links no longer work. The link above is new.",onlyHosts:"Only a host can invite people to this call.",waitingRoom:"Waiting room",waitingRoomChoice:"Guests wait until a host lets them in",waitingRoomOn:"The waiting room is on.",waitingRoomOff:"The waiting room is off.",lock:"Lock call",locked:"Locked",lockOn:"The call is locked. Nobody new can join.",lockOff:"The call is unlocked.",oneWaits:"{name} wants to join",manyWait:{one:"{count} person wants to join",other:"{count} people want to join"},view:"View",admit:"Admit",admitNamed:"Admit {name}",admitAll:"Admit all",deny:"Deny",denyNamed:"Deny {name}",keptOut:"Denied or removed",breakouts:"Breakout rooms",roomCount:"Number of rooms",distribute:"Assign people automatically",openRooms:"Open rooms",closeRooms:"Close all rooms",roomTitle:"Room {number}",mainRoom:"Main room",visit:"Join",visitNamed:"Join {room}",youAreHere:"You are here",roomOf:"Room of {name}",nobody:"Nobody else is here.",inBreakout:"You are in {room}",backToMain:"Return to main room",backInMain:"You are back in the main room.",breakoutsOver:"The breakout rooms are closed"};var d=H(Ee,{de:()=>import("./part-YZ73EM3Y.js"),es:()=>import("./part-QVFMUKTB.js"),zh:()=>import("./part-VCBZW7IH.js"),ar:()=>import("./part-O7PQJQ2G.js")});function K(t){let[,e]=he(o=>o+1,0);T(()=>t.subscribe(()=>e()),[t])}function Y(){let[t,e]=h();return[t,n=>{e(void 0),n.catch(r=>e(A(r)))}]}var ht=["5011","3031"];function k(t,e,o,n){let r=J(t.token())??t.room.name;return t.api().ask(e,`/v1/rooms/${encodeURIComponent(r)}/${o}`,n)}async function j(t,e,o){await k(t,"PATCH",`visitors/${encodeURIComponent(e)}`,o)}async function Le(t,e){try{await j(t,e,{admitted:!1})}catch(o){if(!(o instanceof b)||!ht.includes(o.code??""))throw o;await t.api().room("RemoveParticipant",{room:t.room.name,identity:e})}}function N(t,e,o){return j(t,e,{muted:o})}var gt="stoa.door_changed",vt=5e3,kt=500,yt=10;function P({name:t,identity:e}){return t??e}var z=class{constructor(e){this.call=e;e.room.on(p.DataReceived,this.onData).on(p.Reconnected,this.refreshSoon).on(p.Moved,this.onMoved),this.timer=setInterval(()=>{(e.isHost()||this.isInBreakout()||this.breakouts===void 0)&&this.refreshSoon()},vt),this.refreshSoon()}call;door={};breakouts;listeners=new Set;timer;reading;isOutdated=!1;hasLookedForOwnRoom=!1;close(){clearInterval(this.timer),this.call.room.off(p.DataReceived,this.onData).off(p.Reconnected,this.refreshSoon).off(p.Moved,this.onMoved)}subscribe(e){return this.listeners.add(e),()=>this.listeners.delete(e)}isInBreakout(){return pe(this.call.room.name)!==this.call.room.name}async set(e){await k(this.call,"PATCH","door",e),await this.refresh()}async admit(e,o){for(let{identity:n}of e)await Ie(()=>j(this.call,n,{admitted:o}));await this.refresh()}async openBreakouts(e,o){let n=Array.from({length:e},(s,u)=>d("roomTitle",{number:u+1})),{main:r,rooms:l=[]}=await k(this.call,"PUT","breakouts",{titles:n}),a=o?this.others(r):[];for(let[s,{identity:u}]of a.entries())await this.assign(u,(l[s%l.length]??r).room);await this.refresh()}async closeBreakouts(){await k(this.call,"DELETE","breakouts"),await this.refresh()}async move(e,o){await this.assign(e,o),await this.refresh()}moveSelf(e){return this.move(this.call.room.localParticipant.identity,e)}others({participants:e=[]}){return e.filter(({identity:o})=>o!==this.call.room.localParticipant.identity)}report(e){e.catch(o=>this.call.say(A(o).title))}async assign(e,o){await Ie(()=>k(this.call,"PUT",`breakouts/participants/${encodeURIComponent(e)}`,{room:o}))}onData=(e,o,n,r)=>{r===gt&&o===void 0&&this.call.isHost()&&this.refreshSoon()};onMoved=()=>{this.isInBreakout()||this.call.say(d("backInMain")),this.refreshSoon()};refreshSoon=()=>{this.refresh()};refresh(){return this.isOutdated=!0,this.reading??=this.readWhileOutdated().finally(()=>{this.reading=void 0}),this.reading}async readWhileOutdated(){for(;this.isOutdated;)this.isOutdated=!1,await this.read().catch(()=>{})}async read(){let e=this.call.isHost()?k(this.call,"GET","door"):{};[this.door,this.breakouts]=await Promise.all([e,k(this.call,"GET","breakouts")]);for(let r of this.listeners)r();this.call.redraw();let{assigned:o}=this.breakouts,n=!this.hasLookedForOwnRoom&&o!==void 0&&o!==this.call.room.name;this.hasLookedForOwnRoom=!0,n&&this.report(this.assign(this.call.room.localParticipant.identity,o))}};async function Ie(t){for(let e=1;;e+=1)try{await t();return}catch(o){if(!(o instanceof b)||o.status!==429||e===yt)throw o;await new Promise(n=>setTimeout(n,kt))}}var bt=50;function De({state:t}){let{call:e,breakouts:o}=t;if(o===void 0||!t.isInBreakout())return null;if(o.main.room===e.room.name)return i("div",{class:"banner door-banner",children:[i("span",{role:"status",children:d("breakoutsOver")}),i("button",{type:"button",class:"primary",onClick:()=>location.reload(),children:d("backToMain")})]});let n=o.rooms?.find(({room:r})=>r===e.room.name);return n===void 0?null:i("div",{class:"banner door-banner",children:[i("span",{role:"status",children:d("inBreakout",{room:O(n)})}),e.isHost()&&i("button",{type:"button",class:"quiet",onClick:()=>t.report(t.moveSelf(o.main.room)),children:d("backToMain")})]})}function _e({state:t,close:e}){K(t);let[o,n]=Y(),{breakouts:r}=t,l=r?.rooms===void 0?[]:[r.main,...r.rooms];return i("div",{class:"door-dialog",children:[l.length===0&&i(wt,{state:t,start:n}),l.map(a=>i(xt,{state:t,room:a,rooms:l,start:n,close:e},a.room)),i(M,{problem:o}),l.length>0&&i("button",{type:"button",class:"primary",onClick:()=>n(t.closeBreakouts().then(e)),children:d("closeRooms")})]})}function wt({state:t,start:e}){let[o,n]=h("2"),[r,l]=h(!0);return i("form",{onSubmit:s=>{s.preventDefault(),e(t.openBreakouts(Number(o),r))},children:[i("label",{class:"field",children:[i("span",{class:"label",children:d("roomCount")}),i("input",{type:"number",name:"count",required:!0,min:1,max:bt,value:o,onInput:({currentTarget:s})=>n(s.value)})]}),i("label",{class:"door-choice",children:[i("input",{type:"checkbox",checked:r,onChange:({currentTarget:s})=>l(s.checked)}),d("distribute")]}),i("button",{type:"submit",class:"primary",children:d("openRooms")})]})}function xt({state:t,room:e,rooms:o,start:n,close:r}){let l=t.others(e);return i("section",{class:"breakout","aria-label":O(e),children:[i("div",{class:"door-row",children:[i("h3",{children:i("bdi",{children:O(e)})}),e.room===t.call.room.name?i("span",{class:"note",children:d("youAreHere")}):i("button",{type:"button",class:"quiet","aria-label":d("visitNamed",{room:O(e)}),onClick:()=>n(t.moveSelf(e.room).then(r)),children:d("visit")})]}),l.length===0&&i("p",{class:"note",children:d("nobody")}),i("ul",{children:l.map(a=>i("li",{class:"door-row",children:[i("bdi",{children:P(a)}),i("select",{"aria-label":d("roomOf",{name:P(a)}),value:e.room,onChange:({currentTarget:s})=>n(t.move(a.identity,s.value)),children:o.map(s=>i("option",{value:s.room,children:O(s)},s.room))})]},a.identity))})]})}function O({title:t}){return t??d("mainRoom")}var Ne=`/* Invitations, the waiting room and breakout rooms. */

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
`;var Q=86400,Ct=[{seconds:3600,count:1,unit:"hour"},{seconds:Q,count:1,unit:"day"},{seconds:7*Q,count:7,unit:"day"},{seconds:30*Q,count:30,unit:"day"}];function Oe(){let t=Se();return i("div",{class:"door-dialog",children:t===void 0?i("p",{children:d("onlyHosts")}):i(Fe,{link:t})})}function Be({state:t}){K(t);let[e,o]=Y(),[n,r]=h("guest"),[l,a]=h(Q),[s,u]=h(0),[m,g]=h();T(()=>{let f=!0;return o(k(t.call,"POST","invite-links",{role:n,validFor:l}).then(L=>f&&g(L))),()=>{f=!1}},[n,l,s]);let w=f=>{g(void 0),f()},R=async()=>{await k(t.call,"DELETE",`invite-links/${n}`),w(()=>u(f=>f+1))};return i("div",{class:"door-dialog",children:[i("div",{class:"door-pair",children:[i("label",{class:"field",children:[i("span",{class:"label",children:d("linkFor")}),i("select",{name:"role",value:n,onChange:({currentTarget:f})=>w(()=>r(f.value)),children:[i("option",{value:"guest",children:d("guests")}),i("option",{value:"host",children:d("hosts")})]})]}),i("label",{class:"field",children:[i("span",{class:"label",children:d("validFor")}),i("select",{value:l,onChange:({currentTarget:f})=>w(()=>a(Number(f.value))),children:Ct.map(({seconds:f,count:L,unit:ee})=>i("option",{value:f,children:L.toLocaleString(I(),{style:"unit",unit:ee,unitDisplay:"long"})},f))})]})]}),i(Fe,{link:m&&Rt(m),note:m&&Mt(m,n)}),i("label",{class:"door-choice",children:[i("input",{type:"checkbox",checked:t.door.waitingRoom===!0,onChange:({currentTarget:f})=>o(t.set({waitingRoom:f.checked}))}),d("waitingRoomChoice")]}),i(Pt,{role:n,revoke:R,start:o},n),i(M,{problem:e})]})}function Fe({link:t,note:e}){let[o,n]=h(),r=t??"",l=o!==void 0&&o.link===t?d(o.isDone?"copied":"notCopied"):"";return i(y,{children:[i("label",{class:"field",children:[i("span",{class:"label",children:d("link")}),i("input",{type:"text",name:"link",dir:"ltr",readOnly:!0,value:r,onFocus:({currentTarget:a})=>a.select()})]}),e!==void 0&&i("p",{class:"note",children:e}),i("div",{class:"door-actions",children:[i("button",{type:"button",class:"primary",disabled:t===void 0,onClick:()=>{we(r).then(a=>n({link:r,isDone:a}))},children:[i(S,{name:"copy"}),d("copy")]}),"share"in navigator&&i("button",{type:"button",class:"quiet",disabled:t===void 0,onClick:()=>{navigator.share({url:r}).catch(()=>{})},children:d("share")}),i("span",{class:"note",role:"status",children:l})]})]})}function Pt({role:t,revoke:e,start:o}){let[n,r]=h("idle");return i("div",{class:"door-actions",children:[i("button",{type:"button",class:n==="asked"?"primary leave":"quiet",onClick:()=>{r(n==="asked"?"idle":"asked"),n==="asked"&&o(e().then(()=>r("done")))},children:n==="asked"?d("revokeSure"):d(t==="guest"?"revokeGuests":"revokeHosts")}),i("span",{class:"note",role:"status",children:n==="done"&&d("revoked")})]})}function Rt({token:t}){return`${se(me(),J(t)??"")}#token=${t}`}function Mt({expiresAt:t},e){let o=new Date(Number(t)*1e3).toLocaleString(I(),{dateStyle:"medium",timeStyle:"short"});return d(e==="guest"?"guestLinkNote":"hostLinkNote",{date:o})}var Tt=t=>`\u2068${t}\u2069`;function He({state:t}){let e=t.door.waiting??[],[o]=e;return o===void 0?null:e.length===1?i("div",{class:"banner door-banner",children:[i("span",{role:"status",children:d("oneWaits",{name:Tt(P(o))})}),i(B,{state:t,visitor:o,admitted:!1}),i(B,{state:t,visitor:o,admitted:!0})]},o.identity):i("div",{class:"banner door-banner",children:[i("span",{role:"status",children:d("manyWait",{count:e.length})}),i("button",{type:"button",class:"primary",onClick:()=>t.call.showPeople(),children:d("view")})]},"many")}function Xe({state:t}){let{waiting:e=[],denied:o=[]}=t.door;return i(y,{children:[e.length>0&&i("section",{class:"door-list","aria-label":d("waitingRoom"),children:[i("div",{class:"door-row",children:[i("h3",{children:d("waitingRoom")}),i("button",{type:"button",class:"quiet",onClick:()=>t.report(t.admit(e,!0)),children:d("admitAll")})]}),i("ul",{children:e.map(n=>i("li",{class:"door-row",children:[i("bdi",{children:P(n)}),i(B,{state:t,visitor:n,admitted:!1}),i(B,{state:t,visitor:n,admitted:!0})]},n.identity))})]}),o.length>0&&i("details",{class:"door-list",children:[i("summary",{children:d("keptOut")}),i("ul",{children:o.map(n=>i("li",{class:"door-row",children:[i("bdi",{children:P(n)}),i(B,{state:t,visitor:n,admitted:!0})]},n.identity))})]})]})}function B({state:t,visitor:e,admitted:o}){let n=d(o?"admitNamed":"denyNamed",{name:P(e)});return i("button",{type:"button",class:o?"primary":"quiet","aria-label":n,onClick:()=>t.report(t.admit([e],o)),children:d(o?"admit":"deny")})}function Je(t){W(Ne);let e=new z(t);return{more:()=>t.isHost()?At(e):[],people:()=>t.isHost()&&i(Xe,{state:e}),mark:()=>e.door.locked===!0&&i("span",{class:"door-mark",title:d("locked"),children:[i(S,{name:"lock"}),i("span",{class:"hidden",children:d("locked")})]}),notice:()=>i(y,{children:[i(He,{state:e}),i(De,{state:e})]}),invite:()=>t.showDialog(d("invite"),()=>t.isHost()?i(Be,{state:e}):i(Oe,{})),close:()=>e.close()}}function At(t){let{call:e}=t,{locked:o=!1,waitingRoom:n=!1}=t.door,r=async()=>{await t.set({locked:!o}),e.say(d(o?"lockOff":"lockOn"))},l=async()=>{await t.set({waitingRoom:!n}),e.say(d(n?"waitingRoomOff":"waitingRoomOn"))},a=()=>e.showDialog(d("breakouts"),s=>i(_e,{state:t,close:s}));return[{label:d("waitingRoom"),icon:"door",checked:n,run:l},{label:d("lock"),icon:"lock",checked:o,run:r},{label:d("breakouts"),icon:"rooms",run:a}]}var We={blur:"Blur background",noise:"Suppress noise",failed:"This effect does not run in this browser."};var Z=H(We,{de:()=>import("./part-3W5WXUP6.js"),es:()=>import("./part-6XGWPZJI.js"),zh:()=>import("./part-DALW77PB.js"),ar:()=>import("./part-75ODMZQN.js")});function Ve(t){let e=new Set,o=(n,r,l)=>{if(n===void 0||n.isMuted||e.has(n))return[];let a=n.getProcessor()!==void 0;return[{...r,checked:a,run:async()=>{e.add(n);try{await(a?n.stopProcessor():l())}catch(u){console.warn(u),t.say(Z("failed"))}e.delete(n),t.redraw()}}]};return{more:()=>{let n=t.room.localParticipant.getTrackPublication(v.Source.Camera)?.videoTrack,r=t.room.localParticipant.getTrackPublication(v.Source.Microphone)?.audioTrack,l=async()=>n?.setProcessor(new(await import("./part-QUYVYGKG.js")).BackgroundBlur),a=async()=>r?.setProcessor(new(await import("./part-2XAE5MLO.js")).NoiseSuppression);return[...o(n,{label:Z("blur"),icon:"image"},l),...o(r,{label:Z("noise"),icon:"mic"},a)]}}}var Ue=[xe,Je,Ve];function qe(t,e){let o={...e,text:e.text.slice(-400)},r=(t.some(({key:a})=>a===e.key)?t.map(a=>a.key===e.key?o:a):[...t,o]).filter(({text:a})=>a.trim()!=="");if(r.length<=3)return r;let l=r.find(a=>a.name===e.name&&a!==o)??r[0];return r.filter(a=>a!==l)}function Ge(t,e){return t.filter(({at:o})=>e-o<8e3)}var Lt="lk.transcription",It="lk.segment_id",Dt="lk.transcribed_track_id",_t=1e3;function $e({room:t,redraw:e}){let o=ae("call.captions")==="on",n=[],r=!1,l=async(m,g)=>{let{id:w,attributes:R={}}=m.info,f=Nt(t,g,R[Dt]),L=f===void 0?g:x(f),ee=JSON.stringify([g,R[It]??w]),F="",re=()=>{n=qe(n,{key:ee,name:L,text:F,at:performance.now()}),r=!0,o&&e()};for await(let ot of m)F=(F+ot).slice(-400),re();F===""&&re()};t.registerTextStreamHandler(Lt,(m,{identity:g})=>{l(m,g).catch(()=>{})});let a=setInterval(()=>{let m=Ge(n,performance.now());m.length<n.length&&e(),n=m},_t),s=()=>{o=!o,le("call.captions",o?"on":"off")},u=()=>r||[...t.remoteParticipants.values()].some(({isAgent:m})=>m);return{more:()=>[{label:c("captions"),icon:"captions",checked:o,run:s}],notice:()=>o&&i(Ot,{lines:n,hasWriter:u()}),close:()=>clearInterval(a)}}function Nt(t,e,o){let n=t.getParticipantByIdentity(e);return n?.isAgent!==!0||o===void 0?n:[t.localParticipant,...t.remoteParticipants.values()].find(({trackPublications:l})=>l.has(o))??n}function Ot({lines:t,hasWriter:e}){return i("section",{class:"call-captions","aria-label":c("captions"),children:[t.length===0&&i("p",{class:"note",children:c(e?"captions":"noCaptions")}),t.map(({key:o,name:n,text:r})=>i("p",{dir:"auto",children:[i("bdi",{class:"caption-name",children:n})," ",r]},o))]})}var Bt=4,Ft=10,Ht=1e3;function Ye(t){return{personMenu:e=>t.isHost()?Xt(t,e):[],people:()=>t.isHost()&&i(Jt,{call:t})}}function Xt(t,{identity:e,name:o,local:n,microphoneOn:r,maySpeak:l,hand:a}){let s=()=>_(t,{title:c("removeQuestion",{name:o}),text:c("removeText"),action:c("remove"),danger:!0,run:()=>Le(t,e)});return[!n&&r&&{label:c("mute"),icon:"micOff",run:()=>je(t,e)},!n&&l&&{label:c("keepMuted"),icon:"soundOff",run:()=>N(t,e,!0)},!l&&{label:c("allowUnmute"),icon:"mic",run:()=>N(t,e,!1)},!n&&a!==void 0&&{label:c("lowerTheirHand"),icon:"hand",run:()=>ze(t,e)},!n&&{label:c("removeFromCall"),icon:"out",danger:!0,run:s}].filter(m=>m!==!1)}function Jt({call:t}){let e=()=>t.people().filter(({local:s})=>!s),o=e().filter(s=>Wt(t,s)),n=t.people().filter(({hand:s})=>s!==void 0);if(e().length===0)return null;let r=s=>Ke(t,e(),u=>s?N(t,u,!0):je(t,u)),l=()=>_(t,{title:c("muteAllQuestion"),text:c("muteAllText"),option:c("muteAllKeep"),action:c("muteAll"),run:r}),a=(s,u,m)=>{let g=()=>{Ke(t,u,m).catch(w=>t.say(w.message))};return u.length>0&&i("button",{type:"button",class:"quiet",onClick:g,children:s})};return i("div",{class:"host-actions",children:[i("button",{type:"button",class:"quiet",onClick:l,children:c("muteAll")}),a(c("allowAll"),o,s=>N(t,s,!1)),a(c("lowerAll"),n,s=>ze(t,s))]})}function Wt({room:t},{identity:e,maySpeak:o}){return!o&&t.getParticipantByIdentity(e)?.permissions?.canPublish===!0}async function je(t,e){let o=t.room.getParticipantByIdentity(e)?.audioTrackPublications.values()??[];for(let{trackSid:n,source:r,isMuted:l}of[...o])l||r===v.Source.ScreenShareAudio||await t.api().room("MutePublishedTrack",{room:t.room.name,identity:e,trackSid:n,muted:!0})}async function ze(t,e){await t.api().room("UpdateParticipant",{room:t.room.name,identity:e,attributes:{[X]:""}})}async function Ke(t,e,o){let n=e.map(({identity:a})=>a),r=[],l=async()=>{for(;n.length>0;){let a=n.shift()??"";await Vt(o,a).catch(s=>{t.room.getParticipantByIdentity(a)===void 0||r.push(s)})}};if(await Promise.all(Array.from({length:Bt},l)),r.length>0)throw r[0]}async function Vt(t,e){for(let o=1;;o+=1)try{return await t(e)}catch(n){if(!(n instanceof b)||n.status!==429||o===Ft)throw n;await new Promise(r=>setTimeout(r,Ht))}}var Ut=[p.TrackMuted,p.TrackUnmuted,p.LocalTrackPublished,p.LocalTrackUnpublished,p.ActiveDeviceChanged],qt=150,Gt=.02,Qe=6,$t=6e4;function Ze({room:t,say:e}){let o,n=-1/0,r=()=>{performance.now()-n<$t||t.remoteParticipants.size===0||(n=performance.now(),e(c(fe()?"youAreMuted":"youAreMutedKeys")))},l=s=>{s!==o?.track&&(o?.stop(),o=s&&{track:s,stop:Kt(s,r)})},a=()=>{let s=t.localParticipant.getTrackPublication(v.Source.Microphone),u=s?.isMuted?s.track?.mediaStream?.getAudioTracks()[0]:void 0;l(u?.readyState==="live"?u:void 0)};for(let s of Ut)t.on(s,a);return a(),{close:()=>l(void 0)}}function Kt(t,e){let o=t.clone();o.enabled=!0;let n=new AudioContext,r=new AnalyserNode(n);n.createMediaStreamSource(new MediaStream([o])).connect(r);let l=new Float32Array(r.fftSize),a=0,s=setInterval(()=>{r.getFloatTimeDomainData(l),a=Math.hypot(...l)/Math.sqrt(l.length)>Gt?Math.min(a+1,Qe):Math.max(a-1,0),a===Qe&&e()},qt);return()=>{clearInterval(s),o.stop(),n.close().catch(()=>{})}}var E=class{constructor(e){this.say=e}say;names=[];timer;add(e){this.names.push(e),this.timer===void 0&&this.flush()}close(){clearTimeout(this.timer)}flush(){let[e,...o]=this.names.splice(0);this.timer=void 0,e!==void 0&&(this.say(e,o.length+1),this.timer=setTimeout(()=>this.flush(),1e4))}};function et({room:t,say:e}){let o=new E((s,u)=>e(u===1?c("joined",{name:s}):c("manyJoined",{count:u}))),n=new E((s,u)=>e(u===1?c("left",{name:s}):c("manyLeft",{count:u}))),r=new E((s,u)=>e(u===1?c("raised",{name:s}):c("manyRaised",{count:u})));t.on(p.ParticipantConnected,s=>o.add(x(s))),t.on(p.ParticipantDisconnected,s=>n.add(x(s))),t.on(p.ParticipantAttributesChanged,(s,u)=>{s[X]&&!u.isLocal&&r.add(x(u))});let l=t.localParticipant;t.engine.on("remoteMute",(s,u)=>{let m=l.trackPublications.get(s);u&&m?.source===v.Source.Microphone&&!m.isMuted&&e(c("hostMutedYou"))});let a=te(l,v.Source.Microphone);return t.on(p.ParticipantPermissionsChanged,()=>{let s=te(l,v.Source.Microphone);s!==a&&e(c(s?"youMaySpeak":"youMayNotSpeak")),a=s}),{close:()=>{for(let s of[o,n,r])s.close()}}}var tt="stoa.egress",Yt=16;function Sn(t,e,o,n){W(Ae);let r=jt(t,()=>e().token,o,n),l=()=>{t.localParticipant.publishData(new Uint8Array,{reliable:!0,topic:tt}).catch(()=>{})},a=new $({...r,name:()=>t.name,isCaptured:()=>t.isRecording,announce:l});t.on(p.RecordingStatusChanged,()=>a.changed()),t.on(p.Reconnected,()=>a.changed());let s=()=>new U({...e(),room:t.name,identity:t.localParticipant.identity},o.twins,{earlier:m=>o.addEarlier(m),message:m=>o.addMessage(m),signal:m=>a.hear(m)}),u=s();return t.on(p.Moved,()=>{u.close(),u=s(),a.moved()}),t.on(p.DataReceived,(m,g,w,R)=>{R===tt&&a.changed(),!(R!==ue||g===void 0||m.length>Yt)&&o.reactions?.show(new TextDecoder().decode(m),x(g))}),o.features=[et(r),Ze(r),$e(r),...Ue.map(m=>m(r)),a,Ye(r)],n(),{sent:m=>u.say(t.name,m.text),close:()=>{u.close();for(let m of o.features)m.close?.()}}}function jt(t,e,o,n){return{room:t,token:e,api:()=>new V(e()),isHost:()=>D(e()).admit,say:r=>o.toasts.say(r),redraw:n,people:()=>o.people,showPeople:()=>o.openPanel("people"),showDialog:(r,l)=>o.showDialog(r,l)}}export{Sn as startMeeting};
