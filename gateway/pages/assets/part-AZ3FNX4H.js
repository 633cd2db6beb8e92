import{a as C}from"./part-WU26JPLX.js";import{a as F}from"./part-NOPIZUOC.js";import{b as X,c as A,e as g}from"./part-FDWUOOZM.js";import{a as J,b as x}from"./part-HEHWPOHD.js";import{b as H,e as f,f as w,g as z,h as S}from"./part-H4MZQUZW.js";import{b as M,d as y,e as D,g as T,i as n}from"./part-HVORUXIM.js";import{b as R,e as L}from"./part-UTD7SY5G.js";var $={calls:"Calls",call:"Call",allCalls:"All calls",find:"Find",room:"Room",identity:"Identity",started:"Started",duration:"Duration",participants:"Participants",nodes:"Nodes",node:"Node {node}",state:"State",open:"In progress",noProblems:"No problems",troubled:{one:"Problems in {count} session",other:"Problems in {count} sessions"},noCalls:"No calls yet. A call appears here when somebody joins a room.",noneFound:"No call was found. Enter the whole room name or identity.",keptFor:{one:"Calls are kept for {count} day.",other:"Calls are kept for {count} days."},turnedOff:"The history is turned off: history.retention_days is 0.",newer:"Newer",older:"Older",participantCount:{one:"{count} participant",other:"{count} participants"},moreParticipants:"Load more participants",findings:"What happened",noFindings:"No loss, delay, frozen video or lost connection stood out.",showAll:"Show all {total}",showFewer:"Show fewer",others:{one:"{count} other",other:"{count} others"},foundUpLoss:"{name} lost {share} of the packets sent from {from} to {to}.",foundDownLoss:"{name} lost {share} of the incoming packets from {from} to {to}.",foundDelay:"{name} had a round trip of {delay} from {from} to {to}.",foundFreeze:"{name} saw frozen video for {duration} between {from} and {to}.",foundNodeLost:"Node {node} died or was cut off, which was noticed at {from}. That interrupted {name}.",foundBack:"{name} lost the connection at {from} and was back at {to}.",foundGone:"{name} lost the connection at {from} and did not come back.",foundNeverConnected:"{name} had no media connection and was dropped at {from}. A firewall is the usual cause.",foundOther:"{name} had a problem at {from}: {kind}.",sessionsOf:"Sessions of {name}",joined:"Joined",left:"Left",reason:"Reason",device:"Device",present:"In the call",reasonLeft:"Hung up",reasonReconnected:"Lost the connection, and came back",reasonReplaced:"Joined again",reasonRemoved:"Removed",reasonMoved:"Moved to another room",reasonRoomDeleted:"Room was closed",reasonRoomClosed:"Room timed out",reasonSignalLost:"Connection lost",reasonMediaFailed:"Media connection failed",reasonNodeStopped:"Node was shut down",reasonNodeLost:"Node died",noSamples:"There are no measurements. The first comes five to fifteen seconds after media connects.",sent:"Sent",received:"Received",loss:"Packet loss",lossHint:"Packets lost between this participant and its node, before any repair.",roundTrip:"Round trip",roundTripHint:"The time from the node to this participant and back.",bitrate:"Bitrate",frozen:"Frozen video",frozenHint:"The time in which a received video was paused for lack of bandwidth, or waited for a key frame after a loss."};var s=L($,{de:()=>import("./part-C5YS75HA.js"),es:()=>import("./part-BUNAS7G7.js"),zh:()=>import("./part-KPWJALKK.js"),ar:()=>import("./part-SANMIKLW.js")});var I=8,j={left:"reasonLeft",reconnected:"reasonReconnected",replaced:"reasonReplaced",removed:"reasonRemoved",moved:"reasonMoved",room_deleted:"reasonRoomDeleted",room_closed:"reasonRoomClosed",signal_lost:"reasonSignalLost",media_failed:"reasonMediaFailed",node_stopped:"reasonNodeStopped",node_lost:"reasonNodeLost"};function h(e){return e===void 0?"":new Date(Number(e)).toLocaleTimeString(R())}function b(e){return e<12e4?f(Math.round(e/1e3),"second"):e<72e5?f(Math.round(e/6e4),"minute"):f(Math.round(e/36e4)/10,"hour")}function v(e){return f(e,"percent")}function N({leaveReason:e}){return e===void 0?s("present"):Object.hasOwn(j,e)?s(j[e]):e}function U({browser:e,browserVersion:t,os:o,osVersion:a,model:r,sdk:i,sdkVersion:l,network:d}={}){return[[r],[e,t],[o,a],[i,l],[d]].map(p=>p.filter(Boolean).join(" ")).filter(Boolean).join(" \xB7 ")}function P(e){let{kind:t,value:o=0,until:a}=e,r=ee(e.names),i=h(e.from),l={name:r,from:i,to:h(a)};switch(t){case"up_loss":return s("foundUpLoss",{...l,share:v(Math.round(o/10))});case"down_loss":return s("foundDownLoss",{...l,share:v(Math.round(o/10))});case"delay":return s("foundDelay",{...l,delay:f(o,"millisecond")});case"freeze":return s("foundFreeze",{...l,duration:b(o)});case"node_lost":return s("foundNodeLost",{node:String(o),from:i,name:r});case"connection_lost":return a===void 0?s("foundGone",{name:r,from:i}):s("foundBack",l);case"never_connected":return s("foundNeverConnected",{name:r,from:i});default:return s("foundOther",{name:r,from:i,kind:t})}}function ee(e){let t=e.slice(0,I).map(o=>`\u2068${o}\u2069`);return e.length>I&&t.push(s("others",{count:e.length-I})),new Intl.ListFormat(R()).format(t)}function k({startedAt:e,endedAt:t},o){let a=Number(e);return{from:a,to:Math.max(a,Number(t??o))}}function V(e){let t=new Map;for(let o of e){let{identity:a}=o,r=t.get(a)?.sessions??[];t.set(a,{identity:a,name:o.name??a,sessions:[...r,o]})}return[...t.values()].map(o=>({...o,sessions:te(o.sessions)}))}function te(e){return e.map((t,o)=>{let{leaveReason:a,leftAt:r,findings:i=[]}=t,l=e[o+1];if(a!=="left"||r===void 0||l===void 0||Number(l.joinedAt)-Number(r)>2e3)return t;let d={kind:"connection_lost",from:r,until:l.connectedAt??l.joinedAt};return{...t,leaveReason:"reconnected",findings:[...i,d]}})}function q(e){let t=e.flatMap(({name:a,sessions:r})=>r.flatMap(({findings:i=[]})=>i.map(l=>({...l,names:[a]}))));t.sort((a,r)=>Number(a.from)-Number(r.from));let o=[];for(let a of t){let r=o.find(i=>ne(i,a));r===void 0?o.push(a):r.names=[...r.names,...a.names]}return o}function ne(e,t){return e.kind==="node_lost"&&t.kind==="node_lost"&&e.value===t.value&&Number(t.from)-Number(e.from)<6e4}function _({stays:e,leftAt:t},o){return e.map(({node:a=0,since:r},i)=>({node:a,from:Number(r),to:Number(e[i+1]?.since??t??o)}))}function B({from:e,to:t}){let o=Math.max(1e3,(t-e)/300);return{stepMs:o,gapMs:o+2e3}}function E(e,t,o){return e.flatMap(a=>{let r=t(a);if(r===void 0)return[];let i=Number(a.durationMs),l=Math.max(1,Math.ceil(i/o));return Array.from({length:l+1},(d,m)=>({at:Number(a.at)+i*m/l,value:r}))})}var oe=5e3,se=10,re=28,ae=200;function G({api:e,showProblem:t,url:o,span:a,participant:r}){let i=async()=>{let d=r.sessions.slice(-se);return(await Promise.all(d.map(({id:p})=>e.get(`${o}/sessions/${encodeURIComponent(p)}`)))).flatMap(({samples:p=[]})=>p)},[l]=S(i,[r.identity],t,oe);return n("div",{class:"calls-details",children:[n(C,{label:s("sessionsOf",{name:r.name}),columns:ie(),rows:r.sessions,rowKey:({id:d,joinedAt:m})=>`${d} ${m}`,empty:"",finds:!1}),l&&(l.length===0?n("p",{children:s("noSamples")}):n(le,{samples:l,span:a}))]})}function ie(){return[{title:s("identity"),value:({identity:e})=>e},w(s("joined"),({joinedAt:e})=>Number(e),h),w(s("left"),({leftAt:e})=>e===void 0?void 0:Number(e),h),{title:s("reason"),value:N},{title:s("device"),value:e=>U(e.device)},{title:s("nodes"),value:e=>_(e,0).map(({node:t})=>t).join(" \u2192 ")}]}function le({samples:e,span:t}){let{stepMs:o,gapMs:a}=B(t),r={...t,gapMs:a},i=c=>[{name:"",points:E(e,c,o)}],l=(c,u)=>[{name:s("sent"),hue:re,points:E(e,c,o)},{name:s("received"),hue:ae,points:E(e,u,o)}],d=l(({upLossPermille:c=0})=>c/10,({downLossPermille:c=0})=>c/10),m=l(({upKbps:c=0})=>c,({downKbps:c=0})=>c),p=i(({frozenMs:c=0,durationMs:u})=>100*Number(c)/Number(u)),O=e.reduce((c,u)=>c+Number(u.frozenMs??0),0);return n(M,{children:[n("ul",{class:"calls-legend",children:d.map(({name:c,hue:u=0})=>n("li",{style:{"--hue":u},children:c},c))}),n("div",{class:"plots",children:[n(x,{title:s("loss"),hint:s("lossHint"),lines:d,format:v,...r}),n(x,{title:s("roundTrip"),hint:s("roundTripHint"),lines:i(({roundTripMs:c})=>c),format:c=>f(c,"millisecond"),...r}),n(x,{title:s("bitrate"),lines:m,format:c=>f(c,"kilobit-per-second"),...r}),n(x,{title:s("frozen"),hint:s("frozenHint"),value:b(O),lines:p,format:v,...r})]})]})}function Y({participants:e,...t}){return n("div",{class:"calls-card",children:[n("h3",{children:s("participants")}),n("div",{class:"calls-row calls-axis","aria-hidden":"true",children:[n("span",{}),n("span",{class:"calls-times",children:[n("bdi",{children:h(t.span.from)}),n("bdi",{children:h(t.span.to)})]})]}),n("ul",{children:e.map(o=>n(ce,{participant:o,...t},o.identity))})]})}function ce({participant:e,...t}){let[o,a]=y(!1),r=e.sessions.at(-1);return n("li",{"data-identity":e.identity,children:[n("button",{type:"button",class:"calls-row","aria-expanded":o,onClick:()=>a(!o),children:[n("span",{class:"calls-name",children:n("bdi",{children:e.name})}),n(de,{participant:e,span:t.span}),n("span",{class:"calls-reason",children:r&&N(r)})]}),o&&n(G,{participant:e,...t})]})}function de({participant:{name:e,sessions:t},span:o}){let a=t.flatMap(i=>_(i,o.to)),r=t.flatMap(i=>i.findings??[]);return n("span",{class:"calls-track","aria-hidden":"true",children:[a.map(i=>n("span",{class:"calls-stay",style:{...K(i,o),"--hue":J(i.node)},children:s("node",{node:String(i.node)})},i.from)),r.map(i=>n("span",{class:"calls-finding",title:P({...i,names:[e]}),style:K({from:Number(i.from),to:Number(i.until??i.from)},o)},i.kind+i.from))]})}function K(e,t){let o=a=>Math.min(1,Math.max(0,(a-t.from)/Math.max(1,t.to-t.from)));return{left:`${o(e.from)*100}%`,width:`${(o(e.to)-o(e.from))*100}%`}}var me=5e3,pe=200,W=8;function Z({api:e,showProblem:t,path:o}){let a=`/v1/history/calls/${encodeURIComponent(o)}`,r=T(1),[i,l]=S(()=>ue(e,a,r.current),[a],t,me),d=T(null);D(()=>d.current?.focus(),[]);let m=()=>{r.current+=1,l().catch(t)},p=V(i?.sessions??[]);return n("section",{class:"calls","aria-label":s("call"),children:[n("a",{class:"calls-back",href:"#history",ref:d,children:s("allCalls")}),i&&n(M,{children:[n(fe,{call:i.call}),n(he,{incidents:q(p)}),n(Y,{api:e,showProblem:t,url:a,participants:p,span:k(i.call,Date.now())}),i.hasMore&&n("button",{type:"button",class:"quiet small",onClick:m,children:s("moreParticipants")})]})]})}async function ue(e,t,o){let a=await e.get(t),r=[],i="";for(let l=0;l<o&&i!==void 0;l+=1){let d=await e.get(`${t}/sessions?limit=${pe}&after=${i}`);r.push(...d.sessions??[]),i=d.next}return{call:a,sessions:r,hasMore:i!==void 0}}function fe({call:e}){let{from:t,to:o}=k(e,Date.now()),a=[H(t),b(o-t),s("participantCount",{count:e.participantCount??0})];return n("header",{class:"calls-head",children:[n("h2",{children:n("bdi",{children:e.room})}),e.endedAt===void 0&&n(g,{children:s("open")}),n("p",{children:a.join(" \xB7 ")})]})}function he({incidents:e}){let[t,o]=y(!1),a=t?e:e.slice(0,W);return n("div",{class:"calls-card",children:[n("h3",{children:s("findings")}),e.length===0?n("p",{children:s("noFindings")}):n("ul",{class:"calls-findings",children:a.map(r=>n("li",{children:P(r)},`${r.kind} ${r.from} ${r.names}`))}),e.length>W&&n("button",{type:"button",class:"quiet small",onClick:()=>o(!t),children:t?s("showFewer"):s("showAll",{total:e.length})})]})}var Q=`/* The console's history of calls. */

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
`;F(Q);function ft(e){let[t,o]=y({room:"",identity:"",cursors:[]});return e.path===""?n(ye,{...e,search:t,setSearch:o}):n(Z,{...e},e.path)}function ye({api:e,showProblem:t,search:o,setSearch:a}){let{room:r,identity:i,cursors:l}=o,d=String(new URLSearchParams({room:r,identity:i,after:l.at(-1)??""})),[m]=S(()=>e.get(`/v1/history/calls?${d}`),[d],t),p=m?.next,O=r!==""||i!=="",c=u=>a({room:u("room"),identity:u("identity"),cursors:[]});return n("section",{class:"calls","aria-label":s("calls"),children:[n(X,{action:s("find"),work:c,showProblem:t,children:[n(A,{label:s("room"),children:n("input",{name:"room",type:"search",dir:"auto",defaultValue:r})}),n(A,{label:s("identity"),children:n("input",{name:"identity",type:"search",dir:"auto",defaultValue:i})})]}),n(C,{label:s("calls"),columns:ge(),rows:m&&(m.calls??[]),rowKey:({id:u})=>u,empty:O?s("noneFound"):s("noCalls"),finds:!1}),n("div",{class:"calls-foot",children:[m&&n("p",{children:m.retentionDays===void 0?s("turnedOff"):s("keptFor",{count:m.retentionDays})}),l.length>0&&n("button",{type:"button",class:"quiet small",onClick:()=>a({...o,cursors:l.slice(0,-1)}),children:s("newer")}),p!==void 0&&n("button",{type:"button",class:"quiet small",onClick:()=>a({...o,cursors:[...l,p]}),children:s("older")})]})]})}function ge(){let e=t=>{let{from:o,to:a}=k(t,Date.now());return a-o};return[{title:s("room"),value:({room:t})=>t,cell:({id:t,room:o})=>n("a",{href:`#history/${encodeURIComponent(t)}`,children:n("bdi",{children:o})})},z(s("started"),({startedAt:t})=>t),w(s("duration"),e,b),{title:s("participants"),value:({participantCount:t})=>t},{title:s("nodes"),value:({nodes:t=[]})=>t.join(", ")},{title:s("state"),value:({troubledSessionCount:t=0})=>t,cell:t=>n(Se,{call:t})}]}function Se({call:{endedAt:e,troubledSessionCount:t}}){return n("span",{class:"calls-marks",children:[e===void 0&&n(g,{children:s("open")}),t===void 0?n(g,{look:"good",children:s("noProblems")}):n(g,{look:"bad",children:s("troubled",{count:t})})]})}export{ft as HistoryTab};
