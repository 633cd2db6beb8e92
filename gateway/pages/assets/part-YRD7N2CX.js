import{a as C}from"./part-WU26JPLX.js";import{a as L}from"./part-NOPIZUOC.js";import{b as H,c as A,e as g}from"./part-FDWUOOZM.js";import{a as J,b as x}from"./part-HEHWPOHD.js";import{b as X,e as f,f as w,g as z,h as S}from"./part-H4MZQUZW.js";import{b as M,d as y,e as F,g as R,i as o}from"./part-HVORUXIM.js";import{b as E,e as D}from"./part-UTD7SY5G.js";var $={calls:"Calls",call:"Call",allCalls:"All calls",find:"Find",room:"Room",identity:"Identity",started:"Started",duration:"Duration",participants:"Participants",nodes:"Nodes",node:"Node {node}",state:"State",open:"In progress",noProblems:"No problems",troubled:{one:"Problems in {count} session",other:"Problems in {count} sessions"},noCalls:"No calls yet. A call appears here when somebody joins a room.",noneFound:"No call was found. Enter the whole room name or identity.",keptFor:{one:"Calls are kept for {count} day.",other:"Calls are kept for {count} days."},turnedOff:"The history is turned off: history.retention_days is 0.",newer:"Newer",older:"Older",participantCount:{one:"{count} participant",other:"{count} participants"},moreParticipants:"Load more participants",findings:"What happened",noFindings:"No loss, delay, frozen video or lost connection stood out.",showAll:"Show all {total}",showFewer:"Show fewer",others:{one:"{count} other",other:"{count} others"},foundUpLoss:"{name} lost {share} of the packets sent from {from} to {to}.",foundDownLoss:"{name} lost {share} of the incoming packets from {from} to {to}.",foundDelay:"{name} had a round trip of {delay} from {from} to {to}.",foundFreeze:"{name} saw frozen video for {duration} between {from} and {to}.",foundNodeLost:"Node {node} died or was cut off, which was noticed at {from}. That interrupted {name}.",foundBack:"{name} lost the connection at {from} and was back at {to}.",foundGone:"{name} lost the connection at {from} and did not come back.",foundNeverConnected:"{name} had no media connection and was dropped at {from}. A firewall is the usual cause.",foundOther:"{name} had a problem at {from}: {kind}.",sessionsOf:"Sessions of {name}",joined:"Joined",left:"Left",reason:"Reason",device:"Device",present:"In the call",reasonLeft:"Hung up",reasonReplaced:"Joined again",reasonRemoved:"Removed",reasonMoved:"Moved to another room",reasonRoomDeleted:"Room was closed",reasonRoomClosed:"Room timed out",reasonSignalLost:"Connection lost",reasonMediaFailed:"Media connection failed",reasonNodeStopped:"Node was shut down",reasonNodeLost:"Node died",noSamples:"There are no measurements. The first comes five to fifteen seconds after media connects.",sent:"Sent",received:"Received",loss:"Packet loss",lossHint:"Packets lost between this participant and its node, before any repair.",roundTrip:"Round trip",roundTripHint:"The time from the node to this participant and back.",bitrate:"Bitrate",frozen:"Frozen video",frozenHint:"The time in which a received video was paused for lack of bandwidth, or waited for a key frame after a loss."};var s=D($,{de:()=>import("./part-QA2RFZX2.js"),es:()=>import("./part-O24UF3N7.js"),zh:()=>import("./part-5WUCALM5.js"),ar:()=>import("./part-H7O7Q2UM.js")});var I=8,j={left:"reasonLeft",replaced:"reasonReplaced",removed:"reasonRemoved",moved:"reasonMoved",room_deleted:"reasonRoomDeleted",room_closed:"reasonRoomClosed",signal_lost:"reasonSignalLost",media_failed:"reasonMediaFailed",node_stopped:"reasonNodeStopped",node_lost:"reasonNodeLost"};function h(e){return e===void 0?"":new Date(Number(e)).toLocaleTimeString(E())}function b(e){return e<12e4?f(Math.round(e/1e3),"second"):e<72e5?f(Math.round(e/6e4),"minute"):f(Math.round(e/36e4)/10,"hour")}function v(e){return f(e,"percent")}function P({leaveReason:e}){return e===void 0?s("present"):Object.hasOwn(j,e)?s(j[e]):e}function U({browser:e,browserVersion:t,os:n,osVersion:r,model:a,sdk:i,sdkVersion:l,network:d}={}){return[[a],[e,t],[n,r],[i,l],[d]].map(m=>m.filter(Boolean).join(" ")).filter(Boolean).join(" \xB7 ")}function N(e){let{kind:t,value:n=0,until:r}=e,a=ee(e.names),i=h(e.from),l={name:a,from:i,to:h(r)};switch(t){case"up_loss":return s("foundUpLoss",{...l,share:v(Math.round(n/10))});case"down_loss":return s("foundDownLoss",{...l,share:v(Math.round(n/10))});case"delay":return s("foundDelay",{...l,delay:f(n,"millisecond")});case"freeze":return s("foundFreeze",{...l,duration:b(n)});case"node_lost":return s("foundNodeLost",{node:String(n),from:i,name:a});case"connection_lost":return r===void 0?s("foundGone",{name:a,from:i}):s("foundBack",l);case"never_connected":return s("foundNeverConnected",{name:a,from:i});default:return s("foundOther",{name:a,from:i,kind:t})}}function ee(e){let t=e.slice(0,I).map(n=>`\u2068${n}\u2069`);return e.length>I&&t.push(s("others",{count:e.length-I})),new Intl.ListFormat(E()).format(t)}function k({startedAt:e,endedAt:t},n){let r=Number(e);return{from:r,to:Math.max(r,Number(t??n))}}function V(e){let t=new Map;for(let n of e){let{identity:r}=n,a=t.get(r)?.sessions??[];t.set(r,{identity:r,name:n.name??r,sessions:[...a,n]})}return[...t.values()]}function q(e){let t=e.flatMap(({name:r,sessions:a})=>a.flatMap(({findings:i=[]})=>i.map(l=>({...l,names:[r]}))));t.sort((r,a)=>Number(r.from)-Number(a.from));let n=[];for(let r of t){let a=n.find(i=>te(i,r));a===void 0?n.push(r):a.names=[...a.names,...r.names]}return n}function te(e,t){return e.kind==="node_lost"&&t.kind==="node_lost"&&e.value===t.value&&Number(t.from)-Number(e.from)<6e4}function _({stays:e,leftAt:t},n){return e.map(({node:r=0,since:a},i)=>({node:r,from:Number(a),to:Number(e[i+1]?.since??t??n)}))}function B({from:e,to:t}){let n=Math.max(1e3,(t-e)/300);return{stepMs:n,gapMs:n+2e3}}function O(e,t,n){return e.flatMap(r=>{let a=t(r);if(a===void 0)return[];let i=Number(r.durationMs),l=Math.max(1,Math.ceil(i/n));return Array.from({length:l+1},(d,p)=>({at:Number(r.at)+i*p/l,value:a}))})}var oe=5e3,ne=10,se=28,re=200;function G({api:e,showProblem:t,url:n,span:r,participant:a}){let i=async()=>{let d=a.sessions.slice(-ne);return(await Promise.all(d.map(({id:m})=>e.get(`${n}/sessions/${encodeURIComponent(m)}`)))).flatMap(({samples:m=[]})=>m)},[l]=S(i,[a.identity],t,oe);return o("div",{class:"calls-details",children:[o(C,{label:s("sessionsOf",{name:a.name}),columns:ae(),rows:a.sessions,rowKey:({id:d,joinedAt:p})=>`${d} ${p}`,empty:"",finds:!1}),l&&(l.length===0?o("p",{children:s("noSamples")}):o(ie,{samples:l,span:r}))]})}function ae(){return[{title:s("identity"),value:({identity:e})=>e},w(s("joined"),({joinedAt:e})=>Number(e),h),w(s("left"),({leftAt:e})=>e===void 0?void 0:Number(e),h),{title:s("reason"),value:P},{title:s("device"),value:e=>U(e.device)},{title:s("nodes"),value:e=>_(e,0).map(({node:t})=>t).join(" \u2192 ")}]}function ie({samples:e,span:t}){let{stepMs:n,gapMs:r}=B(t),a={...t,gapMs:r},i=c=>[{name:"",points:O(e,c,n)}],l=(c,u)=>[{name:s("sent"),hue:se,points:O(e,c,n)},{name:s("received"),hue:re,points:O(e,u,n)}],d=l(({upLossPermille:c=0})=>c/10,({downLossPermille:c=0})=>c/10),p=l(({upKbps:c=0})=>c,({downKbps:c=0})=>c),m=i(({frozenMs:c=0,durationMs:u})=>100*Number(c)/Number(u)),T=e.reduce((c,u)=>c+Number(u.frozenMs??0),0);return o(M,{children:[o("ul",{class:"calls-legend",children:d.map(({name:c,hue:u=0})=>o("li",{style:{"--hue":u},children:c},c))}),o("div",{class:"plots",children:[o(x,{title:s("loss"),hint:s("lossHint"),lines:d,format:v,...a}),o(x,{title:s("roundTrip"),hint:s("roundTripHint"),lines:i(({roundTripMs:c})=>c),format:c=>f(c,"millisecond"),...a}),o(x,{title:s("bitrate"),lines:p,format:c=>f(c,"kilobit-per-second"),...a}),o(x,{title:s("frozen"),hint:s("frozenHint"),value:b(T),lines:m,format:v,...a})]})]})}function Y({participants:e,...t}){return o("div",{class:"calls-card",children:[o("h3",{children:s("participants")}),o("div",{class:"calls-row calls-axis","aria-hidden":"true",children:[o("span",{}),o("span",{class:"calls-times",children:[o("bdi",{children:h(t.span.from)}),o("bdi",{children:h(t.span.to)})]})]}),o("ul",{children:e.map(n=>o(le,{participant:n,...t},n.identity))})]})}function le({participant:e,...t}){let[n,r]=y(!1),a=e.sessions.at(-1);return o("li",{"data-identity":e.identity,children:[o("button",{type:"button",class:"calls-row","aria-expanded":n,onClick:()=>r(!n),children:[o("span",{class:"calls-name",children:o("bdi",{children:e.name})}),o(ce,{participant:e,span:t.span}),o("span",{class:"calls-reason",children:a&&P(a)})]}),n&&o(G,{participant:e,...t})]})}function ce({participant:{name:e,sessions:t},span:n}){let r=t.flatMap(i=>_(i,n.to)),a=t.flatMap(i=>i.findings??[]);return o("span",{class:"calls-track","aria-hidden":"true",children:[r.map(i=>o("span",{class:"calls-stay",style:{...K(i,n),"--hue":J(i.node)},children:s("node",{node:String(i.node)})},i.from)),a.map(i=>o("span",{class:"calls-finding",title:N({...i,names:[e]}),style:K({from:Number(i.from),to:Number(i.until??i.from)},n)},i.kind+i.from))]})}function K(e,t){let n=r=>Math.min(1,Math.max(0,(r-t.from)/Math.max(1,t.to-t.from)));return{left:`${n(e.from)*100}%`,width:`${(n(e.to)-n(e.from))*100}%`}}var de=5e3,pe=200,W=8;function Z({api:e,showProblem:t,path:n}){let r=`/v1/history/calls/${encodeURIComponent(n)}`,a=R(1),[i,l]=S(()=>me(e,r,a.current),[r],t,de),d=R(null);F(()=>d.current?.focus(),[]);let p=()=>{a.current+=1,l().catch(t)},m=V(i?.sessions??[]);return o("section",{class:"calls","aria-label":s("call"),children:[o("a",{class:"calls-back",href:"#history",ref:d,children:s("allCalls")}),i&&o(M,{children:[o(ue,{call:i.call}),o(fe,{incidents:q(m)}),o(Y,{api:e,showProblem:t,url:r,participants:m,span:k(i.call,Date.now())}),i.hasMore&&o("button",{type:"button",class:"quiet small",onClick:p,children:s("moreParticipants")})]})]})}async function me(e,t,n){let r=await e.get(t),a=[],i="";for(let l=0;l<n&&i!==void 0;l+=1){let d=await e.get(`${t}/sessions?limit=${pe}&after=${i}`);a.push(...d.sessions??[]),i=d.next}return{call:r,sessions:a,hasMore:i!==void 0}}function ue({call:e}){let{from:t,to:n}=k(e,Date.now()),r=[X(t),b(n-t),s("participantCount",{count:e.participantCount??0})];return o("header",{class:"calls-head",children:[o("h2",{children:o("bdi",{children:e.room})}),e.endedAt===void 0&&o(g,{children:s("open")}),o("p",{children:r.join(" \xB7 ")})]})}function fe({incidents:e}){let[t,n]=y(!1),r=t?e:e.slice(0,W);return o("div",{class:"calls-card",children:[o("h3",{children:s("findings")}),e.length===0?o("p",{children:s("noFindings")}):o("ul",{class:"calls-findings",children:r.map(a=>o("li",{children:N(a)},`${a.kind} ${a.from} ${a.names}`))}),e.length>W&&o("button",{type:"button",class:"quiet small",onClick:()=>n(!t),children:t?s("showFewer"):s("showAll",{total:e.length})})]})}var Q=`/* The console's history of calls. */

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
`;L(Q);function ut(e){let[t,n]=y({room:"",identity:"",cursors:[]});return e.path===""?o(be,{...e,search:t,setSearch:n}):o(Z,{...e},e.path)}function be({api:e,showProblem:t,search:n,setSearch:r}){let{room:a,identity:i,cursors:l}=n,d=String(new URLSearchParams({room:a,identity:i,after:l.at(-1)??""})),[p]=S(()=>e.get(`/v1/history/calls?${d}`),[d],t),m=p?.next,T=a!==""||i!=="",c=u=>r({room:u("room"),identity:u("identity"),cursors:[]});return o("section",{class:"calls","aria-label":s("calls"),children:[o(H,{action:s("find"),work:c,showProblem:t,children:[o(A,{label:s("room"),children:o("input",{name:"room",type:"search",dir:"auto",defaultValue:a})}),o(A,{label:s("identity"),children:o("input",{name:"identity",type:"search",dir:"auto",defaultValue:i})})]}),o(C,{label:s("calls"),columns:ye(),rows:p&&(p.calls??[]),rowKey:({id:u})=>u,empty:T?s("noneFound"):s("noCalls"),finds:!1}),o("div",{class:"calls-foot",children:[p&&o("p",{children:p.retentionDays===void 0?s("turnedOff"):s("keptFor",{count:p.retentionDays})}),l.length>0&&o("button",{type:"button",class:"quiet small",onClick:()=>r({...n,cursors:l.slice(0,-1)}),children:s("newer")}),m!==void 0&&o("button",{type:"button",class:"quiet small",onClick:()=>r({...n,cursors:[...l,m]}),children:s("older")})]})]})}function ye(){let e=t=>{let{from:n,to:r}=k(t,Date.now());return r-n};return[{title:s("room"),value:({room:t})=>t,cell:({id:t,room:n})=>o("a",{href:`#history/${encodeURIComponent(t)}`,children:o("bdi",{children:n})})},z(s("started"),({startedAt:t})=>t),w(s("duration"),e,b),{title:s("participants"),value:({participantCount:t})=>t},{title:s("nodes"),value:({nodes:t=[]})=>t.join(", ")},{title:s("state"),value:({troubledSessionCount:t=0})=>t,cell:t=>o(ge,{call:t})}]}function ge({call:{endedAt:e,troubledSessionCount:t}}){return o("span",{class:"calls-marks",children:[e===void 0&&o(g,{children:s("open")}),t===void 0?o(g,{look:"good",children:s("noProblems")}):o(g,{look:"bad",children:s("troubled",{count:t})})]})}export{ut as HistoryTab};
