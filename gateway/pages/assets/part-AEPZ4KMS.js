import{a as C}from"./part-VPITVQOU.js";import{a as F}from"./part-NOPIZUOC.js";import{b as z,c as R,e as y}from"./part-GRJSEB5R.js";import{a as $,b as x}from"./part-Y3WOFPSX.js";import{b as X,e as f,f as w,g as J,h as S}from"./part-6GUDKMMS.js";import{b as M,d as g,e as D,g as A,i as t}from"./part-6QDRIZIV.js";import{b as E,e as L}from"./part-LGYBSWRO.js";var H={calls:"Calls",call:"Call",allCalls:"All calls",find:"Find",room:"Room",identity:"Identity",started:"Started",duration:"Duration",participants:"Participants",nodes:"Nodes",node:"Node {node}",state:"State",open:"In progress",noProblems:"No problems",troubled:{one:"Problems in {count} session",other:"Problems in {count} sessions"},noCalls:"No calls yet. A call appears here when somebody joins a room.",noneFound:"No call was found. Enter the whole room name or identity.",keptFor:{one:"Calls are kept for {count} day.",other:"Calls are kept for {count} days."},turnedOff:"The history is turned off: history.retention_days is 0.",newer:"Newer",older:"Older",participantCount:{one:"{count} participant",other:"{count} participants"},moreParticipants:"Load more participants",findings:"What happened",noFindings:"No loss, delay, frozen video or lost connection stood out.",showAll:"Show all {total}",showFewer:"Show fewer",others:{one:"{count} other",other:"{count} others"},foundUpLoss:"{name} lost {share} of the packets sent from {from} to {to}.",foundDownLoss:"{name} lost {share} of the incoming packets from {from} to {to}.",foundDelay:"{name} had a round trip of {delay} from {from} to {to}.",foundFreeze:"{name} saw frozen video for {duration} between {from} and {to}.",foundNodeLost:"Node {node} died or was cut off, which was noticed at {from}. That interrupted {name}.",foundBack:"{name} lost the connection at {from} and was back at {to}.",foundGone:"{name} lost the connection at {from} and did not come back.",foundNeverConnected:"{name} had no media connection and was dropped at {from}. A firewall is the usual cause.",foundOther:"{name} had a problem at {from}: {kind}.",sessionsOf:"Sessions of {name}",joined:"Joined",left:"Left",reason:"Reason",device:"Device",present:"In the call",reasonLeft:"Hung up",reasonReplaced:"Joined again",reasonRemoved:"Removed",reasonMoved:"Moved to another room",reasonRoomDeleted:"Room was closed",reasonRoomClosed:"Room timed out",reasonSignalLost:"Connection lost",reasonMediaFailed:"Media connection failed",reasonNodeStopped:"Node was shut down",reasonNodeLost:"Node died",noSamples:"There are no measurements. The first comes five to fifteen seconds after media connects.",sent:"Sent",received:"Received",loss:"Packet loss",lossHint:"Packets lost between this participant and its node, before any repair.",roundTrip:"Round trip",roundTripHint:"The time from the node to this participant and back.",bitrate:"Bitrate",frozen:"Frozen video",frozenHint:"The time in which a received video was paused for lack of bandwidth, or waited for a key frame after a loss."};var s=L(H,{de:()=>import("./part-QA2RFZX2.js"),es:()=>import("./part-O24UF3N7.js"),zh:()=>import("./part-5WUCALM5.js"),ar:()=>import("./part-H7O7Q2UM.js")});var I=8,V={left:"reasonLeft",replaced:"reasonReplaced",removed:"reasonRemoved",moved:"reasonMoved",room_deleted:"reasonRoomDeleted",room_closed:"reasonRoomClosed",signal_lost:"reasonSignalLost",media_failed:"reasonMediaFailed",node_stopped:"reasonNodeStopped",node_lost:"reasonNodeLost"};function h(e){return e===void 0?"":new Date(Number(e)).toLocaleTimeString(E())}function b(e){return e<12e4?f(Math.round(e/1e3),"second"):e<72e5?f(Math.round(e/6e4),"minute"):f(Math.round(e/36e4)/10,"hour")}function v(e){return f(e,"percent")}function P({leaveReason:e}){return e===void 0?s("present"):Object.hasOwn(V,e)?s(V[e]):e}function j({browser:e,browserVersion:n,os:o,osVersion:r,model:a,sdk:i,sdkVersion:l,network:d}={}){return[[a],[e,n],[o,r],[i,l],[d]].map(m=>m.filter(Boolean).join(" ")).filter(Boolean).join(" \xB7 ")}function N(e){let{kind:n,value:o=0,until:r}=e,a=ee(e.names),i=h(e.from),l={name:a,from:i,to:h(r)};switch(n){case"up_loss":return s("foundUpLoss",{...l,share:v(Math.round(o/10))});case"down_loss":return s("foundDownLoss",{...l,share:v(Math.round(o/10))});case"delay":return s("foundDelay",{...l,delay:f(o,"millisecond")});case"freeze":return s("foundFreeze",{...l,duration:b(o)});case"node_lost":return s("foundNodeLost",{node:String(o),from:i,name:a});case"connection_lost":return r===void 0?s("foundGone",{name:a,from:i}):s("foundBack",l);case"never_connected":return s("foundNeverConnected",{name:a,from:i});default:return s("foundOther",{name:a,from:i,kind:n})}}function ee(e){let n=e.slice(0,I).map(o=>`\u2068${o}\u2069`);return e.length>I&&n.push(s("others",{count:e.length-I})),new Intl.ListFormat(E()).format(n)}function k({startedAt:e,endedAt:n},o){let r=Number(e);return{from:r,to:Math.max(r,Number(n??o))}}function U(e){let n=new Map;for(let o of e){let{identity:r}=o,a=n.get(r)?.sessions??[];n.set(r,{identity:r,name:o.name??r,sessions:[...a,o]})}return[...n.values()]}function q(e){let n=e.flatMap(({name:r,sessions:a})=>a.flatMap(({findings:i=[]})=>i.map(l=>({...l,names:[r]}))));n.sort((r,a)=>Number(r.from)-Number(a.from));let o=[];for(let r of n){let a=o.find(i=>ne(i,r));a===void 0?o.push(r):a.names=[...a.names,...r.names]}return o}function ne(e,n){return e.kind==="node_lost"&&n.kind==="node_lost"&&e.value===n.value&&Number(n.from)-Number(e.from)<6e4}function _({stays:e,leftAt:n},o){return e.map(({node:r=0,since:a},i)=>({node:r,from:Number(a),to:Number(e[i+1]?.since??n??o)}))}function B({from:e,to:n}){let o=Math.max(1e3,(n-e)/300);return{stepMs:o,gapMs:o+2e3}}function T(e,n,o){return e.flatMap(r=>{let a=n(r);if(a===void 0)return[];let i=Number(r.durationMs),l=Math.max(1,Math.ceil(i/o));return Array.from({length:l+1},(d,p)=>({at:Number(r.at)+i*p/l,value:a}))})}var te=5e3,oe=10,se=28,re=200;function G({api:e,say:n,url:o,span:r,participant:a}){let i=async()=>{let d=a.sessions.slice(-oe);return(await Promise.all(d.map(({id:m})=>e.get(`${o}/sessions/${encodeURIComponent(m)}`)))).flatMap(({samples:m=[]})=>m)},[l]=S(i,[a.identity],n,te);return t("div",{class:"calls-details",children:[t(C,{label:s("sessionsOf",{name:a.name}),columns:ae(),rows:a.sessions,rowKey:({id:d,joinedAt:p})=>`${d} ${p}`,empty:"",finds:!1}),l&&(l.length===0?t("p",{children:s("noSamples")}):t(ie,{samples:l,span:r}))]})}function ae(){return[{title:s("identity"),value:({identity:e})=>e},w(s("joined"),({joinedAt:e})=>Number(e),h),w(s("left"),({leftAt:e})=>e===void 0?void 0:Number(e),h),{title:s("reason"),value:P},{title:s("device"),value:e=>j(e.device)},{title:s("nodes"),value:e=>_(e,0).map(({node:n})=>n).join(" \u2192 ")}]}function ie({samples:e,span:n}){let{stepMs:o,gapMs:r}=B(n),a={...n,gapMs:r},i=c=>[{name:"",points:T(e,c,o)}],l=(c,u)=>[{name:s("sent"),hue:se,points:T(e,c,o)},{name:s("received"),hue:re,points:T(e,u,o)}],d=l(({upLossPermille:c=0})=>c/10,({downLossPermille:c=0})=>c/10),p=l(({upKbps:c=0})=>c,({downKbps:c=0})=>c),m=i(({frozenMs:c=0,durationMs:u})=>100*Number(c)/Number(u)),O=e.reduce((c,u)=>c+Number(u.frozenMs??0),0);return t(M,{children:[t("ul",{class:"calls-legend",children:d.map(({name:c,hue:u=0})=>t("li",{style:{"--hue":u},children:c},c))}),t("div",{class:"plots",children:[t(x,{title:s("loss"),hint:s("lossHint"),lines:d,format:v,...a}),t(x,{title:s("roundTrip"),hint:s("roundTripHint"),lines:i(({roundTripMs:c})=>c),format:c=>f(c,"millisecond"),...a}),t(x,{title:s("bitrate"),lines:p,format:c=>f(c,"kilobit-per-second"),...a}),t(x,{title:s("frozen"),hint:s("frozenHint"),value:b(O),lines:m,format:v,...a})]})]})}function Y({participants:e,...n}){return t("div",{class:"calls-card",children:[t("h3",{children:s("participants")}),t("div",{class:"calls-row calls-axis","aria-hidden":"true",children:[t("span",{}),t("span",{class:"calls-times",children:[t("bdi",{children:h(n.span.from)}),t("bdi",{children:h(n.span.to)})]})]}),t("ul",{children:e.map(o=>t(le,{participant:o,...n},o.identity))})]})}function le({participant:e,...n}){let[o,r]=g(!1),a=e.sessions.at(-1);return t("li",{"data-identity":e.identity,children:[t("button",{type:"button",class:"calls-row","aria-expanded":o,onClick:()=>r(!o),children:[t("span",{class:"calls-name",children:t("bdi",{children:e.name})}),t(ce,{participant:e,span:n.span}),t("span",{class:"calls-reason",children:a&&P(a)})]}),o&&t(G,{participant:e,...n})]})}function ce({participant:{name:e,sessions:n},span:o}){let r=n.flatMap(i=>_(i,o.to)),a=n.flatMap(i=>i.findings??[]);return t("span",{class:"calls-track","aria-hidden":"true",children:[r.map(i=>t("span",{class:"calls-stay",style:{...K(i,o),"--hue":$(i.node)},children:s("node",{node:String(i.node)})},i.from)),a.map(i=>t("span",{class:"calls-finding",title:N({...i,names:[e]}),style:K({from:Number(i.from),to:Number(i.until??i.from)},o)},i.kind+i.from))]})}function K(e,n){let o=r=>Math.min(1,Math.max(0,(r-n.from)/Math.max(1,n.to-n.from)));return{left:`${o(e.from)*100}%`,width:`${(o(e.to)-o(e.from))*100}%`}}var de=5e3,pe=200,W=8;function Z({api:e,say:n,path:o}){let r=`/v1/history/calls/${encodeURIComponent(o)}`,a=A(1),[i,l]=S(()=>me(e,r,a.current),[r],n,de),d=A(null);D(()=>d.current?.focus(),[]);let p=()=>{a.current+=1,l().catch(n)},m=U(i?.sessions??[]);return t("section",{class:"calls","aria-label":s("call"),children:[t("a",{class:"calls-back",href:"#history",ref:d,children:s("allCalls")}),i&&t(M,{children:[t(ue,{call:i.call}),t(fe,{incidents:q(m)}),t(Y,{api:e,say:n,url:r,participants:m,span:k(i.call,Date.now())}),i.hasMore&&t("button",{type:"button",class:"quiet small",onClick:p,children:s("moreParticipants")})]})]})}async function me(e,n,o){let r=await e.get(n),a=[],i="";for(let l=0;l<o&&i!==void 0;l+=1){let d=await e.get(`${n}/sessions?limit=${pe}&after=${i}`);a.push(...d.sessions??[]),i=d.next}return{call:r,sessions:a,hasMore:i!==void 0}}function ue({call:e}){let{from:n,to:o}=k(e,Date.now()),r=[X(n),b(o-n),s("participantCount",{count:e.participantCount??0})];return t("header",{class:"calls-head",children:[t("h2",{children:t("bdi",{children:e.room})}),e.endedAt===void 0&&t(y,{children:s("open")}),t("p",{children:r.join(" \xB7 ")})]})}function fe({incidents:e}){let[n,o]=g(!1),r=n?e:e.slice(0,W);return t("div",{class:"calls-card",children:[t("h3",{children:s("findings")}),e.length===0?t("p",{children:s("noFindings")}):t("ul",{class:"calls-findings",children:r.map(a=>t("li",{children:N(a)},`${a.kind} ${a.from} ${a.names}`))}),e.length>W&&t("button",{type:"button",class:"quiet small",onClick:()=>o(!n),children:n?s("showFewer"):s("showAll",{total:e.length})})]})}var Q=`/* The console's history of calls. */

.calls,
.calls-card,
.calls-details {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 12px;
}

.calls > button,
.calls-card > button,
.calls-back {
  justify-self: start;
}

.calls-head,
.calls-foot,
.calls-marks,
.calls-legend {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 4px 12px;
}

.calls-head h2 {
  font-size: 1.3rem;
}

.calls-foot p {
  flex: 1;
}

.calls-head p,
.calls-foot p,
.calls-axis,
.calls-reason,
.calls-legend {
  color: var(--muted);
  font-size: 0.875rem;
}

.calls-card {
  padding: 14px 16px;
  border: 1px solid var(--line);
  border-radius: var(--radius);
  background: var(--surface);
}

.calls-card h3 {
  font-size: 1rem;
}

.calls-findings {
  display: grid;
  gap: 6px;
}

.calls-findings li {
  padding-inline-start: 10px;
  border-inline-start: 3px solid var(--danger);
}

.calls-row {
  display: grid;
  grid-template-columns: 11rem minmax(0, 1fr) 11rem;
  align-items: center;
  gap: 4px 12px;
  width: 100%;
  padding: 8px;
}

.calls-axis {
  margin-block-end: -12px;
  padding-block: 0;
}

button.calls-row {
  border: 0;
  border-radius: 8px;
  background: none;
  color: inherit;
  font: inherit;
  text-align: start;
  cursor: pointer;
}

button.calls-row:hover {
  background: var(--bg);
}

.calls-name::before {
  content: "+" / "";
  display: inline-block;
  width: 1.1em;
  color: var(--muted);
}

[aria-expanded="true"] > .calls-name::before {
  content: "\u2212" / "";
}

.calls-times {
  display: flex;
  justify-content: space-between;
  direction: ltr;
}

.calls-track {
  position: relative;
  height: 28px;
  border-radius: 5px;
  background: var(--raised);
  direction: ltr;
}

.calls-stay,
.calls-finding {
  position: absolute;
  min-width: 3px;
}

.calls-stay {
  inset-block: 0;
  overflow: hidden;
  border-radius: 5px;
  background: hsl(var(--hue) 50% 80%);
  color: #221f1a;
  font-size: 0.75rem;
  line-height: 22px;
  text-indent: 6px;
  white-space: nowrap;
}

.calls-finding {
  bottom: 0;
  min-width: 7px;
  height: 7px;
  border-radius: 4px;
  background: var(--danger);
  forced-color-adjust: none;
}

.calls-details {
  padding: 4px 8px 16px;
}

.calls-legend li::before {
  content: "";
  display: inline-block;
  width: 14px;
  margin-inline-end: 6px;
  border-top: 3px solid hsl(var(--hue) 55% 48%);
  vertical-align: middle;
}

@media (max-width: 720px) {
  .calls-card {
    padding-inline: 8px;
  }

  .calls-row {
    grid-template-columns: minmax(0, 1fr) auto;
  }

  .calls-track,
  .calls-times {
    grid-area: 2 / 1 / auto / -1;
  }
}
`;F(Q);function fn(e){let[n,o]=g({room:"",identity:"",cursors:[]});return e.path===""?t(be,{...e,search:n,setSearch:o}):t(Z,{...e},e.path)}function be({api:e,say:n,search:o,setSearch:r}){let{room:a,identity:i,cursors:l}=o,d=String(new URLSearchParams({room:a,identity:i,after:l.at(-1)??""})),[p]=S(()=>e.get(`/v1/history/calls?${d}`),[d],n),m=p?.next,O=a!==""||i!=="",c=u=>r({room:u("room"),identity:u("identity"),cursors:[]});return t("section",{class:"calls","aria-label":s("calls"),children:[t(z,{action:s("find"),work:c,say:n,children:[t(R,{label:s("room"),children:t("input",{name:"room",type:"search",dir:"auto",defaultValue:a})}),t(R,{label:s("identity"),children:t("input",{name:"identity",type:"search",dir:"auto",defaultValue:i})})]}),t(C,{label:s("calls"),columns:ge(),rows:p&&(p.calls??[]),rowKey:({id:u})=>u,empty:O?s("noneFound"):s("noCalls"),finds:!1}),t("div",{class:"calls-foot",children:[p&&t("p",{children:p.retentionDays===void 0?s("turnedOff"):s("keptFor",{count:p.retentionDays})}),l.length>0&&t("button",{type:"button",class:"quiet small",onClick:()=>r({...o,cursors:l.slice(0,-1)}),children:s("newer")}),m!==void 0&&t("button",{type:"button",class:"quiet small",onClick:()=>r({...o,cursors:[...l,m]}),children:s("older")})]})]})}function ge(){let e=n=>{let{from:o,to:r}=k(n,Date.now());return r-o};return[{title:s("room"),value:({room:n})=>n,cell:({id:n,room:o})=>t("a",{href:`#history/${encodeURIComponent(n)}`,children:t("bdi",{children:o})})},J(s("started"),({startedAt:n})=>n),w(s("duration"),e,b),{title:s("participants"),value:({participantCount:n})=>n},{title:s("nodes"),value:({nodes:n=[]})=>n.join(", ")},{title:s("state"),value:({troubledSessionCount:n=0})=>n,cell:n=>t(ye,{call:n})}]}function ye({call:{endedAt:e,troubledSessionCount:n}}){return t("span",{class:"calls-marks",children:[e===void 0&&t(y,{children:s("open")}),n===void 0?t(y,{look:"good",children:s("noProblems")}):t(y,{look:"bad",children:s("troubled",{count:n})})]})}export{fn as HistoryTab};
