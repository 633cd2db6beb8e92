function b(n){let e=Number.isFinite(n)?Math.max(0,Math.floor(n)):0,t=o=>String(o).padStart(2,"0"),[i,r]=[Math.floor(e/3600),Math.floor(e/60)%60];return`${i>0?`${i}:${t(r)}`:r}:${t(e%60)}`}function M(n){return/^((?:\d+:){0,2}\d+(?:\.\d+)?)s?$/.exec(n.trim())?.[1]?.split(":").reduce((t,i)=>t*60+Number(i),0)}function h(n,e={},...t){let i=document.createElement(n);e.class!==void 0&&(i.className=e.class),e.text!==void 0&&(i.textContent=e.text);for(let[r,o]of Object.entries(e.attrs??{}))o!==void 0&&i.setAttribute(r,o);for(let[r,o]of Object.entries(e.on??{}))i.addEventListener(r,o);return i.append(...t.filter(r=>r!==void 0)),i}function x(n,e){n.textContent!==e&&(n.textContent=e)}function v(n,e,t){t===void 0?n.removeAttribute(e):n.getAttribute(e)!==t&&n.setAttribute(e,t)}function f(n,e){n.hidden===e&&(n.hidden=!e)}function E(n){return xe(()=>localStorage,`stoa.${n}`)}function A(n,e){we(()=>localStorage,`stoa.${n}`,e)}function xe(n,e){try{return n().getItem(e)??void 0}catch{return}}function we(n,e,t){try{n().setItem(e,t)}catch{}}var Ee={en:"English",de:"Deutsch",es:"Espa\xF1ol",zh:"\u4E2D\u6587",ar:"\u0627\u0644\u0639\u0631\u0628\u064A\u0629"};var j=/[\u0590-\u08ff\u202a-\u202e]/,F=typeof document>"u"?"en":ke(Ae(),navigator.languages),G=[];function K(){return F}function S(){return U(F)??"en"}function ke(n,e){let t=[n??"",...e].map(U).find(r=>r!==void 0)??"en",i=e.find(r=>U(r)===t);try{return Intl.getCanonicalLocales(i)[0]??t}catch{return t}}function B(n,e){let t={words:n,locale:S()==="en"?K():"en"},i=S();if(i!=="en"){let r=({words:o})=>{t={words:o,locale:K()}};G.push(e[i]().then(r,()=>{}))}return(r,...o)=>Te(t.words[r]??String(r),t.locale,o[0]??{})}function Te(n,e,t){let i=typeof n=="string"?n:n[new Intl.PluralRules(e).select(Number(t.count))]??n.other;return i.replace(/\{(\w+)\}/g,(r,o)=>{let a=t[o]??r;return typeof a=="number"?a.toLocaleString(e):j.test(a)&&!j.test(i)?`\u2068${a}\u2069`:a})}async function Y(n){let e=await n;return await Promise.all(G),e}function Ae(){return new URLSearchParams(location.search).get("lang")??E("language")}function U(n){let[e=""]=n.toLowerCase().split(/[-_]/);return Object.hasOwn(Ee,e)?e:void 0}var R={player:"Video player",playerOf:"Video player: {name}",play:"Play",pause:"Pause",mute:"Mute",unmute:"Unmute",volume:"Volume",position:"Position",elapsed:"{time} of {duration}",live:"\u25CF Live",settings:"Settings",inset:"Picture in picture",full:"Full screen",quality:"Quality",auto:"Auto",speed:"Speed",normal:"Normal",audio:"Audio",track:"Track",subtitles:"Subtitles",off:"Off",on:"On",original:"original",automatic:"{name} (automatic)",chapter:"Chapter",forbidden:"This link has expired, or is not valid on this page.",notFound:"This video does not exist any more.",notReady:"This video is not ready yet.",offline:"Not live at the moment.",network:"The video cannot be loaded. Trying again \u2026",unsupported:"This browser cannot play this video."};var l=B(R,{de:()=>import("./assets/part-MHMSNOT6.js"),es:()=>import("./assets/part-Z32Z43T5.js"),zh:()=>import("./assets/part-IZCYODJM.js"),ar:()=>import("./assets/part-434ECCMH.js")});var Le={"&amp;":"&","&lt;":"<","&gt;":">"};function Q(n){return[...n.matchAll(/^([\d:.]+) +--> +([\d:.]+).*\r?\n(.+)/gm)].map(([,t="",i="",r=""])=>({start:M(t)??0,end:M(i)??0,title:r.replace(/&\w+;/g,o=>Le[o]??o)}))}function P(n,e){return n.filter(({start:t})=>t<=e+.001).length-1}var Se={mic:"M12 3a3 3 0 0 0-3 3v5a3 3 0 0 0 6 0V6a3 3 0 0 0-3-3zM5.5 11a6.5 6.5 0 0 0 13 0M12 17.5V21M8.5 21h7",micOff:"M9 9.5V6a3 3 0 0 1 6 0v5a3 3 0 0 1-.3 1.3M13 13.8A3 3 0 0 1 9 11M5.5 11a6.5 6.5 0 0 0 10 5.5M18.5 11a6.5 6.5 0 0 1-.7 3M12 17.5V21M8.5 21h7M3.5 3.5l17 17",up:"M7 14.5l5-5 5 5",smile:"M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zM8.3 14a4.4 4.4 0 0 0 7.4 0M9 9.3v.7M15 9.3v.7",grid:"M4 4.5h6.5V11H4zM13.5 4.5H20V11h-6.5zM4 14h6.5v6H4zM13.5 14H20v6h-6.5z",captions:"M4.5 5.5h15A1.5 1.5 0 0 1 21 7v10a1.5 1.5 0 0 1-1.5 1.5h-15A1.5 1.5 0 0 1 3 17V7a1.5 1.5 0 0 1 1.5-1.5zM7 11.5h2M12 11.5h5M7 15h5M15 15h2",record:"M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zM12 15a3 3 0 1 0 0-6 3 3 0 0 0 0 6z",keyboard:"M3 6.5h18v11H3zM7 10h.01M10.3 10h.01M13.7 10h.01M17 10h.01M8 14h8",minus:"M5 12h14",camera:"M4 6.5h9.5a2 2 0 0 1 2 2v7a2 2 0 0 1-2 2H4a2 2 0 0 1-2-2v-7a2 2 0 0 1 2-2zM15.5 11l6-3.5v9l-6-3.5",cameraOff:"M8.5 6.5h5a2 2 0 0 1 2 2v5M15.5 16a2 2 0 0 1-2 1.5H4a2 2 0 0 1-2-2v-7a2 2 0 0 1 2-2M15.5 11l6-3.5v9l-3-1.7M3.5 3.5l17 17",lock:"M6 10.5h12a1 1 0 0 1 1 1V19a1 1 0 0 1-1 1H6a1 1 0 0 1-1-1v-7.5a1 1 0 0 1 1-1zM8.5 10.5v-3a3.5 3.5 0 0 1 7 0v3",door:"M3.5 20.5h17M6.5 20.5v-16a1 1 0 0 1 1-1h9a1 1 0 0 1 1 1v16M14 12v.7",rooms:"M4 4.5h16v15H4zM12 4.5v15M12 12h8",screen:"M4 4.5h16a1.5 1.5 0 0 1 1.5 1.5v9.5A1.5 1.5 0 0 1 20 17H4a1.5 1.5 0 0 1-1.5-1.5V6A1.5 1.5 0 0 1 4 4.5zM8.5 20.5h7M12 14V8M9.3 10.5 12 7.8l2.7 2.7",chat:"M4.5 4.5h15A1.5 1.5 0 0 1 21 6v9.5a1.5 1.5 0 0 1-1.5 1.5H11l-4.5 4v-4h-2A1.5 1.5 0 0 1 3 15.5V6a1.5 1.5 0 0 1 1.5-1.5zM7.5 9h9M7.5 12.5h6",people:"M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM2.5 20v-1a5 5 0 0 1 5-5h3a5 5 0 0 1 5 5v1M16 11.3a3.4 3.4 0 0 0 0-6.6M18 14.3a5 5 0 0 1 3.5 4.7v1",leave:"M3 14.5v-2c0-1 .5-2 1.5-2.4a20 20 0 0 1 15 0c1 .4 1.5 1.4 1.5 2.4v2c0 .6-.5 1-1.1 1l-3.4-.6a1 1 0 0 1-.8-1v-2a13 13 0 0 0-7.4 0v2a1 1 0 0 1-.8 1l-3.4.6c-.6 0-1.1-.4-1.1-1z",flip:"M20 11a8 8 0 0 0-14.5-3.5L4 9.5M4 4.5v5h5M4 13a8 8 0 0 0 14.5 3.5L20 14.5M20 19.5v-5h-5",pin:"M9 3.5h6M10 3.5v6l-3 3.5v1.5h10V13l-3-3.5v-6M12 14.5v6",copy:"M9 8.5h9.5A1.5 1.5 0 0 1 20 10v9.5a1.5 1.5 0 0 1-1.5 1.5H9a1.5 1.5 0 0 1-1.5-1.5V10A1.5 1.5 0 0 1 9 8.5zM4.5 15.5A1.5 1.5 0 0 1 4 14.3V5A1.5 1.5 0 0 1 5.5 3.5h8.3a1.5 1.5 0 0 1 1.2.5",check:"M4.5 12.5l5 5 10-11",close:"M5.5 5.5l13 13M18.5 5.5l-13 13",send:"M4 4.5l17 7.5-17 7.5 3-7.5zM7 12h7",stats:"M4 20V10M10 20V4M16 20v-8M21 20H2.5",settings:"M4 7h9M19 7h1M16 9.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM4 17h1M11 17h9M8 19.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5z",more:"M12 6.5v-.01M12 12.5v-.01M12 18.5v-.01",sound:"M4 9.5h3.5L12 5.5v13l-4.5-4H4zM15.5 9a4.2 4.2 0 0 1 0 6M18 6.5a7.8 7.8 0 0 1 0 11",link:"M10 14a4 4 0 0 0 5.7 0l3.6-3.6a4 4 0 0 0-5.7-5.7l-1.2 1.2M14 10a4 4 0 0 0-5.7 0l-3.6 3.6a4 4 0 0 0 5.7 5.7l1.2-1.2",back:"M14.5 5.5 8 12l6.5 6.5",out:"M10 4.5H6A1.5 1.5 0 0 0 4.5 6v12A1.5 1.5 0 0 0 6 19.5h4M15 8l4 4-4 4M19 12H9.5",attach:"M12 5v14M5 12h14",image:"M4.5 4.5h15A1.5 1.5 0 0 1 21 6v12a1.5 1.5 0 0 1-1.5 1.5h-15A1.5 1.5 0 0 1 3 18V6a1.5 1.5 0 0 1 1.5-1.5zM3.5 16.5l5-5 4 4 3-3 5 4.5M15.5 9.5v-.01",file:"M13.5 3.5H7A1.5 1.5 0 0 0 5.5 5v14A1.5 1.5 0 0 0 7 20.5h10a1.5 1.5 0 0 0 1.5-1.5V8.5zM13.5 3.5v5h5",download:"M12 4v11M7.5 11l4.5 4.5 4.5-4.5M5 19.5h14",trash:"M4.5 7h15M9.5 7V4.5h5V7M6.5 7l.8 12.5h9.4L17.5 7M10.2 10.5V16M13.8 10.5V16",place:"M12 21s7-6.3 7-11.2A7 7 0 0 0 5 9.8C5 14.7 12 21 12 21zM12 12.3a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5z",phone:"M5 3.5h3.2l1.6 4.4-2.2 1.7a12.5 12.5 0 0 0 6.8 6.8l1.7-2.2 4.4 1.6V19a1.5 1.5 0 0 1-1.6 1.5A16.5 16.5 0 0 1 3.5 5.1 1.5 1.5 0 0 1 5 3.5z",emoji:"M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zM8.3 14.3a4.5 4.5 0 0 0 7.4 0M9 9.5v1M15 9.5v1",toEnd:"M6 9.5l6 6 6-6",bellOff:"M9 19.5h6M6.5 16.5V11a5.5 5.5 0 0 1 8.5-4.6M17.5 11v5.5H8M3.5 3.5l17 17",live:"M12 13.6a1.6 1.6 0 1 0 0-3.2 1.6 1.6 0 0 0 0 3.2zM8.2 15.8a5.4 5.4 0 0 1 0-7.6M15.8 8.2a5.4 5.4 0 0 1 0 7.6M5.4 18.6a9.3 9.3 0 0 1 0-13.2M18.6 5.4a9.3 9.3 0 0 1 0 13.2",play:"M7.5 4.8v14.4L19 12z",pause:"M8 5v14M16 5v14",soundOff:"M4 9.5h3.5L12 5.5v13l-4.5-4H4zM16 9.5l5 5M21 9.5l-5 5",full:"M4 9V4.5h4.5M20 9V4.5h-4.5M4 15v4.5h4.5M20 15v4.5h-4.5",inset:"M10 18.5H4.5A1.5 1.5 0 0 1 3 17V6.5A1.5 1.5 0 0 1 4.5 5h15A1.5 1.5 0 0 1 21 6.5V10M13 13h8v6h-8z",heart:"M12 20S3.5 15 3.5 8.9A4.4 4.4 0 0 1 12 7.3a4.4 4.4 0 0 1 8.5 1.6C20.5 15 12 20 12 20z",hand:"M8 12V5.8a1.4 1.4 0 0 1 2.8 0V11M10.8 11V4.4a1.4 1.4 0 0 1 2.8 0V11M13.6 11V5.8a1.4 1.4 0 0 1 2.8 0V14c0 4-2 6.5-5.4 6.5-2.6 0-4-1.1-5.3-3.3L3.6 13.6a1.4 1.4 0 0 1 2.3-1.5L8 14.5",board:"M3.5 4.5h17v11.5h-17zM8 20.5l2-4.5M16 20.5l-2-4.5M7 12l3-3.5 3 3 4-3.5",pen:"M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5",warning:"M12 4 2.5 20h19zM12 10v4.5M12 17.3v-.01"};var X="http://www.w3.org/2000/svg";function Re(n){let e=document.createElementNS(X,"svg");e.setAttribute("viewBox","0 0 24 24"),e.setAttribute("class","icon"),e.setAttribute("aria-hidden","true");let t=document.createElementNS(X,"path");return t.setAttribute("d",Se[n]),e.append(t),e}function J(n,e){n.getAttribute("data-icon")!==e&&(n.setAttribute("data-icon",e),n.querySelector("svg.icon")?.remove(),n.prepend(Re(e)))}var C=" (automatic)",g=class extends Error{constructor(t,i=t==="notReady"||t==="offline"||t==="network"){super(R[t]);this.reason=t;this.isTemporary=i}reason;isTemporary};function $(n,e){return n===401||n===403?new g("forbidden"):n===404||n===410?new g(e?"offline":"notFound"):new g(n===409?"notReady":"network")}function Z(n,e,t){return{name:e,isLive:!0,hls:te(n,`live/${encodeURIComponent(e)}/all.m3u8`,t),subtitles:[]}}async function ee(n,e,t,i){let r=await fetch(te(n,`library/${encodeURIComponent(e)}/play.json`,t),{signal:i}).catch(()=>{});if(!r?.ok)throw $(r?.status??0,!1);let o=await r.json(),a=u=>u&&new URL(u,n).href,c=o.tracks??[],d=u=>{let s=c.find(p=>p.role==="subtitles"&&p.language===u);return(s?.label||u)+(s?.origin==="machine"?C:"")};return{name:o.name??"",isLive:!1,hls:a(o.hls),mp4:a(o.mp4),cover:a(o.cover),sprites:a(o.sprites),chapters:a(o.chapters),hasAutomaticChapters:c.some(({role:u,origin:s})=>u==="chapters"&&s==="machine"),licence:a(o.licence),subtitles:Object.entries(o.subtitles??{}).map(([u,s])=>[u,new URL(s,n).href,d(u)])}}function te(n,e,t){return Object.assign(new URL(e,n),{search:t.trim()}).href}var N=[.5,.75,1,1.25,1.5,2];function V(n){return[...n.textTracks].filter(({kind:e})=>e==="subtitles"||e==="captions")}function D(n,e){V(n).forEach((t,i)=>t.mode=i===e?"showing":"disabled")}function ne(n,e,t,i,r){let o=e.qualities.length>1?e.qualities:[],a=V(n),c=a.findIndex(({mode:s})=>s==="showing"),d=(t?[]:N).map(s=>[s,s===1?l("normal"):`${s}\xD7`]),u=i.map(({start:s,title:p},w)=>[w,`${b(s)} ${p}`]);return[L(l("quality"),[[0,l("auto")],...o.map(s=>[s,`${s}p`])],e.quality,s=>e.quality=s),L(l("speed"),d,n.playbackRate,s=>n.playbackRate=s),L(l("audio"),Pe(e.audioTracks).map((s,p)=>[p,s]),e.audioTrack,s=>e.audioTrack=s),L(l("subtitles"),[[-1,l("off")],...a.map((s,p)=>[p,Ce(s)])],c,s=>D(n,s)),L(ie(l("chapter"),r),u,P(i,n.currentTime),s=>n.currentTime=i[s]?.start??0)]}function L(n,e,t,i){let r=e.map(([c,d])=>h("option",{text:d,attrs:{value:String(c)}})),o=h("select",{attrs:{"aria-label":n},on:{change:()=>i(Number(o.value))}},...r);o.value=String(t);let a=h("label",{},h("span",{text:n}),o);return f(a,e.length>1),a}function Pe(n){let e=n.map(t=>_(t)??l("track"));return e.map((t,i)=>e.filter(r=>r===t).length>1?`${t} ${i+1}`:t)}var ie=(n,e)=>e?l("automatic",{name:n}):n;function Ce({label:n,language:e}){let t=n.endsWith(C),i=t?n.slice(0,-C.length):n;return ie(i===""||i===e?$e(e):i,t)}function $e(n){let[e="",t]=n.split("-x-"),i=_(e)??l("on");return t===void 0?i:/^\d+$/.test(t)?`${i} ${t}`:`${i} + ${_(t)??l("original")}`}function _(n){try{return n==="und"?void 0:new Intl.DisplayNames([n],{type:"language"}).of(n)}catch{return}}var Ne=.1;function re(n,e,t,i){let r=n.target;if(n.ctrlKey||n.metaKey||n.altKey||r.closest("select"))return!1;let o=/^[ -~]$|^\w\w/.test(n.key)?n.key.toLowerCase():n.code.replace("Key","").toLowerCase();if(o===" "&&r.closest("button"))return!1;let a=s=>()=>Object.assign(e,{muted:!1,volume:Math.min(1,Math.max(0,e.volume+s*Ne))}),c={" ":t.toggle,k:t.toggle,f:t.fullScreen,m:()=>e.muted=!e.muted,c:()=>D(e,V(e).findIndex(({mode:s})=>s==="showing")+1),arrowup:a(1),arrowdown:a(-1)},d=r.classList.contains("volume"),u=c[o]??(i||d?void 0:Ve(e,o));return u?.(),u!==void 0}function Ve(n,e){let t=o=>()=>Number.isFinite(o)&&(n.currentTime=o),i=o=>t(n.currentTime+o),r=o=>()=>n.playbackRate=N[N.indexOf(n.playbackRate)+o]??n.playbackRate;return/^\d$/.test(e)?t(n.duration*Number(e)/10):{arrowleft:i(-5),arrowright:i(5),j:i(-10),l:i(10),home:t(0),end:t(n.duration),"<":r(-1),">":r(1)}[e]}function oe(n,e){return[...n.matchAll(/^([\d:.]+) +-->.*\r?\n(.+)#xywh=(\d+,\d+,\d+,\d+)/gm)].map(([,i="",r="",o=""])=>({start:M(i)??0,url:new URL(r,e).href,box:o.split(",").map(Number)}))}function se(n,e){return n.filter(({start:t})=>t<=e).at(-1)}var H=class{constructor(e){this.video=e;this.element=h("div",{class:"timeline"},this.preview,this.range,this.marks),f(this.preview,!1),this.range.addEventListener("input",()=>{this.isDragged=!0,this.point(this.range.valueAsNumber/e.duration)}),this.range.addEventListener("change",()=>{this.isDragged=!1,e.currentTime=this.range.valueAsNumber,f(this.preview,!1)}),this.range.addEventListener("pointermove",({clientX:t})=>{let{left:i,width:r}=this.range.getBoundingClientRect();this.point((t-i)/r)}),this.range.addEventListener("pointerleave",()=>f(this.preview,!1))}video;element;thumbnails=[];range=h("input",{attrs:{type:"range",min:"0",max:"0",step:"any"}});picture=h("div",{class:"thumbnail"});label=h("span");title=h("div",{class:"title",attrs:{dir:"auto"}});preview=h("div",{class:"preview"},this.picture,this.title,this.label);marks=h("div",{class:"marks"});marked=[];isDragged=!1;get chapters(){return this.marked}set chapters(e){this.marked=e,this.marks.replaceChildren(...e.slice(1).map(({start:t})=>{let i=h("i");return i.style.setProperty("--start",String(t)),i}))}titleAt(e){return this.marked[P(this.marked,e)]?.title??""}render(){let{buffered:e,currentTime:t}=this.video,i=Number.isFinite(this.video.duration)?this.video.duration:0;v(this.range,"max",String(i)),v(this.range,"aria-label",l("position")),v(this.range,"aria-valuetext",[l("elapsed",{time:b(t),duration:b(i)}),this.titleAt(t)].filter(Boolean).join(", ")),this.marks.style.setProperty("--duration",String(i)),f(this.marks,i>0),this.isDragged||(this.range.value=String(t));let r=Array.from({length:e.length},(a,c)=>e.start(c)<=t?e.end(c):0),o=a=>`${i>0?100*a/i:0}%`;this.range.style.setProperty("--played",o(this.range.valueAsNumber)),this.range.style.setProperty("--loaded",o(Math.max(0,...r)))}point(e){let t=Math.min(1,Math.max(0,e))*this.video.duration;if(!Number.isFinite(t))return;let i=se(this.thumbnails,t),[r,o,a,c]=i?.box??[];f(this.picture,i!==void 0),i&&Object.assign(this.picture.style,{width:`${a}px`,height:`${c}px`,background:`url("${i.url}") -${r}px -${o}px`}),x(this.title,this.titleAt(t)),x(this.label,b(t)),f(this.preview,!0);let d=this.element.clientWidth-this.preview.offsetWidth;this.preview.style.left=`${Math.max(0,Math.min(d,e*this.element.clientWidth-this.preview.offsetWidth/2))}px`}};var He=2500,Ie=["play","pause","playing","waiting","canplay","timeupdate","durationchange","progress","volumechange","emptied","loadedmetadata"],I=class{constructor(e,t){this.video=e;this.player=t;this.timeline=new H(e);let i=h("div",{class:"buttons"},this.playing,this.mute,this.volume,this.time,this.chapter,this.settings,this.inset,this.full),r=h("div",{class:"bar",attrs:{part:"controls"}},this.timeline.element,i);this.element=h("div",{class:"player",attrs:{tabindex:"0",role:"group",lang:S(),dir:"ltr"}},e,this.start,this.notice,r,this.menu),this.listen(),this.describe("",!1),this.say("")}video;player;element;timeline;hasAutomaticChapters=!1;start=k("start",()=>this.toggle());playing=k("",()=>this.toggle());mute=k("",()=>this.video.muted=!this.video.muted);volume=h("input",{class:"volume",attrs:{type:"range",min:"0",max:"1",step:"0.05"}});time=h("span",{class:"time"});chapter=h("span",{class:"chapter"});settings=k("",()=>this.showMenu(this.menu.hidden));inset=k("",()=>{(document.pictureInPictureElement?document.exitPictureInPicture():this.video.requestPictureInPicture()).catch(()=>{})});full=k("",()=>this.fullScreen());menu=h("div",{class:"menu",attrs:{role:"group"}});notice=h("p",{class:"notice",attrs:{role:"status",dir:"auto"}});isLive=!1;idleTimer;describe(e,t){this.isLive=t,v(this.element,"aria-label",e===""?l("player"):l("playerOf",{name:e})),v(this.volume,"aria-label",l("volume")),v(this.menu,"aria-label",l("settings")),T(this.start,"play",l("play")),T(this.settings,"settings",l("settings")),T(this.inset,"inset",l("inset")),T(this.full,"full",l("full")),this.showMenu(!1),this.render()}showChapters(e,t=!1){this.hasAutomaticChapters=t,this.timeline.chapters=e,this.render()}say(e){x(this.notice,e),this.element.classList.toggle("failed",e!=="")}toggle=()=>{this.video.paused?this.player.play().catch(()=>{}):this.video.pause()};fullScreen=()=>{this.element.matches(":fullscreen")?document.exitFullscreen():document.fullscreenEnabled?this.element.requestFullscreen().catch(()=>{}):this.video.webkitEnterFullscreen?.()};listen(){let{element:e,video:t}=this;for(let i of Ie)t.addEventListener(i,()=>this.render());this.volume.addEventListener("input",()=>Object.assign(t,{volume:this.volume.valueAsNumber,muted:!1})),t.addEventListener("pointerup",({pointerType:i,button:r})=>{let o=i==="touch"&&!e.classList.contains("awake")&&!t.paused;this.menu.hidden?r===0&&!o&&this.toggle():this.showMenu(!1)}),t.addEventListener("dblclick",this.fullScreen);for(let i of["pointermove","pointerup","keydown","focusin"])e.addEventListener(i,()=>this.wake());e.addEventListener("keydown",i=>{i.key==="Escape"&&!this.menu.hidden?(this.showMenu(!1),this.settings.focus()):re(i,t,this,this.isLive)&&i.preventDefault()})}wake(){this.element.classList.add("awake"),clearTimeout(this.idleTimer),this.idleTimer=setTimeout(()=>this.element.classList.remove("awake"),He)}showMenu(e){this.menu.replaceChildren(...e?ne(this.video,this.player,this.isLive,this.timeline.chapters,this.hasAutomaticChapters):[]),f(this.menu,e),v(this.settings,"aria-expanded",String(e)),this.menu.querySelector("label:not([hidden]) select")?.focus()}render(){let{paused:e,muted:t,volume:i,currentTime:r,duration:o,readyState:a,videoWidth:c}=this.video;this.element.classList.toggle("paused",e),this.element.classList.toggle("waiting",!e&&a<HTMLMediaElement.HAVE_FUTURE_DATA),T(this.playing,e?"play":"pause",e?l("play"):l("pause")),T(this.mute,t||i===0?"soundOff":"sound",t?l("unmute"):l("mute")),this.volume.value=String(t?0:i),this.volume.style.setProperty("--played",`${t?0:100*i}%`),x(this.time,this.isLive?l("live"):`${b(r)} / ${b(o)}`),x(this.chapter,this.timeline.titleAt(r)),f(this.timeline.element,!this.isLive),f(this.settings,!this.isLive||this.player.qualities.length>1||this.player.audioTracks.length>1),f(this.inset,document.pictureInPictureEnabled===!0&&c>0),this.timeline.render()}};function k(n,e){return h("button",{class:n,attrs:{type:"button"},on:{click:e}})}function T(n,e,t){J(n,e),v(n,"aria-label",t),v(n,"title",t)}function ae(n,e){return e===""||/[?&]txSe(cret|rect)=/.test(n)?n:`${n}${n.includes("?")?"&":"?"}${e}`}var Oe="application/vnd.apple.mpegurl",ze=60,Ue=5;async function ue(n,e,t){let i=n.canPlayType(Oe)!=="",r=i&&"webkitSetPresentationMode"in n;if(e.hls!==void 0&&!r&&"MediaSource"in window){let{default:o}=await import("./assets/part-J5MFYSIV.js");if(t.signal.throwIfAborted(),o.isSupported())return _e(o,n,e,e.hls,t)}if(e.hls!==void 0&&i)return le(n,{...e,subtitles:[]},e.hls,t);if(e.mp4===void 0)throw new g("unsupported");return le(n,e,e.mp4,t)}function _e(n,e,{isLive:t,licence:i,subtitles:r},o,{start:a,signal:c,failed:d}){let u=new URL(o).search.slice(1),s=new n({startPosition:a??-1,backBufferLength:ze,capLevelToPlayerSize:!0,subtitleTrackController:void 0,subtitleStreamController:void 0,timelineController:void 0,...t&&{xhrSetup:(m,y)=>m.open("GET",ae(y,u),!0)},...i!==void 0&&{emeEnabled:!0,drmSystems:{"org.w3.clearkey":{licenseUrl:i}}}}),p=-1/0,w=()=>{if(Math.abs(e.currentTime-p)<Ue)return d(new g("unsupported"));p=e.currentTime,s.recoverMediaError()},{ErrorDetails:z,ErrorTypes:W}=n,ve=[z.MANIFEST_INCOMPATIBLE_CODECS_ERROR,z.BUFFER_INCOMPATIBLE_CODECS_ERROR,z.BUFFER_ADD_CODEC_ERROR];s.on(n.Events.ERROR,(m,{fatal:y,type:q,details:ye,response:Me})=>{if(y){if(q===W.NETWORK_ERROR)return d($(Me?.code??0,t));if(q!==W.MEDIA_ERROR||ve.includes(ye))return d(new g("unsupported"));w()}}),e.addEventListener("error",w,{signal:c}),s.loadSource(o),s.attachMedia(e);let be=de(e,r);return{heights:()=>[...new Set(s.levels.map(({height:m})=>m))].filter(Boolean).sort((m,y)=>y-m),choose:m=>s.nextLevel=m===0?-1:s.levels.map(y=>y.height).lastIndexOf(m),audioLanguages:()=>s.audioTracks.map(({lang:m})=>m??""),audioTrack:()=>Math.max(s.audioTrack,0),chooseAudio:m=>s.audioTrack=m,liveEdge:()=>s.liveSyncPosition??void 0,close:()=>{be.forEach(m=>m.remove()),s.destroy()}}}function le(n,{isLive:e,subtitles:t},i,{start:r,signal:o,failed:a}){let c=async()=>{let u=await fetch(i,{method:"HEAD",signal:o}).then(p=>p.status,()=>0),s=n.error?.code===MediaError.MEDIA_ERR_NETWORK;o.aborted||a(u===200&&!s?new g("unsupported"):$(u,e))};n.addEventListener("error",()=>{c()},{signal:o}),r!==void 0&&n.addEventListener("loadedmetadata",()=>n.currentTime=r,{signal:o,once:!0}),de(n,t),n.src=i;let d=()=>Array.from(n.audioTracks??[]);return{heights:()=>[],choose:()=>{},audioLanguages:()=>d().map(({language:u})=>u),audioTrack:()=>Math.max(d().findIndex(({enabled:u})=>u),0),chooseAudio:u=>d().forEach((s,p)=>s.enabled=p===u),liveEdge:()=>n.seekable.length>0?n.seekable.end(n.seekable.length-1):void 0,close:()=>{n.replaceChildren(),n.removeAttribute("src"),n.load()}}}function de(n,e){return e.map(([t,i,r])=>n.appendChild(h("track",{attrs:{kind:"subtitles",srclang:t,src:i,label:r}})))}var ce=`/* The player's shadow root. Pages set its size, and --stoa-accent. */

:host {
  display: block;
  position: relative;
  aspect-ratio: 16 / 9;
  overflow: hidden;
  background: #000000;
}

:host([hidden]),
[hidden] {
  display: none !important;
}

.player {
  --accent: var(--stoa-accent, #5cb8bf);
  position: absolute;
  inset: 0;
  container-type: inline-size;
  background: #000000;
  color: #ffffff;
  color-scheme: dark;
  direction: ltr;
  font: 14px/1.3 system-ui, sans-serif;
  user-select: none;
}

:focus-visible {
  outline: 2px solid #ffffff;
  outline-offset: -2px;
}

video {
  display: block;
  width: 100%;
  height: 100%;
}

.player:is(.awake, .paused) video::-webkit-media-text-track-container {
  transform: translateY(-56px);
}

button {
  display: grid;
  flex: none;
  place-items: center;
  width: 44px;
  height: 44px;
  padding: 0;
  border: 0;
  border-radius: 8px;
  background: none;
  color: inherit;
  cursor: pointer;
}

button:hover {
  background: rgb(255 255 255 / 16%);
}

.icon {
  width: 22px;
  height: 22px;
  fill: none;
  stroke: currentcolor;
  stroke-width: 1.8;
  stroke-linecap: round;
  stroke-linejoin: round;
}

.start,
.notice,
.waiting::after {
  position: absolute;
  top: 50%;
  left: 50%;
  translate: -50% -50%;
}

.start,
.start:hover {
  width: 64px;
  height: 64px;
  border-radius: 50%;
  background: rgb(0 0 0 / 65%);
}

.start .icon {
  width: 32px;
  height: 32px;
  fill: currentcolor;
}

.player:not(.paused) .start,
.failed :is(.start, .bar) {
  display: none;
}

.notice {
  width: max-content;
  max-width: 80%;
  margin: 0;
  font-size: 16px;
  text-align: center;
}

.failed .notice {
  padding: 10px 16px;
  border-radius: 10px;
  background: rgb(0 0 0 / 75%);
}

.waiting:not(.failed)::after {
  content: "";
  width: 40px;
  height: 40px;
  border: 4px solid rgb(255 255 255 / 30%);
  border-top-color: #ffffff;
  border-radius: 50%;
  animation: turn 1s linear infinite;
  pointer-events: none;
}

@keyframes turn {
  to {
    rotate: 1turn;
  }
}

.bar {
  position: absolute;
  inset: auto 0 0;
  padding: 16px 6px 0;
  background: linear-gradient(transparent, rgb(0 0 0 / 80%) 60%);
  transition: opacity 0.2s;
}

.player:not(.awake, .paused, :has(.menu:not([hidden]), .bar :focus-visible)) {
  cursor: none;

  .bar {
    opacity: 0;
    pointer-events: none;
  }
}

.buttons {
  display: flex;
  align-items: center;
}

.time {
  padding: 0 8px;
  font-variant-numeric: tabular-nums;
  white-space: nowrap;
}

.chapter {
  flex: 1;
  min-width: 0;
}

.chapter,
.title {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
}

input {
  display: block;
  width: 100%;
  height: 20px;
  margin: 0;
  appearance: none;
  background: linear-gradient(to right, var(--accent) var(--played), #bbbbbb 0 var(--loaded, 0%), #777777 0) center / 100% 4px no-repeat;
  cursor: pointer;
}

input::-webkit-slider-thumb {
  width: 14px;
  height: 14px;
  border-radius: 50%;
  appearance: none;
  background: #ffffff;
}

input::-moz-range-thumb {
  width: 14px;
  height: 14px;
  border: 0;
  border-radius: 50%;
  background: #ffffff;
}

.volume {
  width: 72px;
}

.timeline {
  position: relative;
  margin: 0 8px;
}

.marks i {
  position: absolute;
  top: 6px;
  left: calc(100% * var(--start) / var(--duration) - 1px);
  width: 2px;
  height: 8px;
  background: #ffffff;
  pointer-events: none;
}

.title {
  max-width: min(280px, 80cqw);
}

.thumbnail {
  margin: auto;
}

.preview {
  position: absolute;
  bottom: 24px;
  padding: 3px;
  border-radius: 6px;
  background: rgb(0 0 0 / 85%);
  text-align: center;
  pointer-events: none;
}

.menu {
  position: absolute;
  right: 10px;
  bottom: 48px;
  display: grid;
  gap: 4px;
  max-height: calc(100% - 70px);
  padding: 8px 12px;
  overflow-y: auto;
  border-radius: 10px;
  background: rgb(20 22 24 / 95%);
}

.menu label {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: 16px;
}

select {
  width: 110px;
  height: 34px;
  border-radius: 6px;
  font: inherit;
}

@container (max-width: 480px) {
  .volume {
    display: none;
  }

  .chapter {
    visibility: hidden;
  }
}

@media (prefers-reduced-motion: reduce) {
  .bar {
    transition: none;
  }
}
`;var We=100,he=5;function pe(n){return ge().find(([e])=>e===n)?.[1]}function me(n,e,t){let i=ge().filter(([o])=>o!==n),r=e>he&&e<t-he?[[n,e]]:[];A("player.positions",[...r,...i].slice(0,We).map(o=>o.join("=")).join(" "))}function ge(){return(E("player.positions")??"").split(" ").map(e=>e.split("=")).flatMap(([e="",t])=>Number(t)>0?[[e,Number(t)]]:[])}var fe=new URL(".",import.meta.url),qe=3e3,je=2,Ke=["play","pause","ended","timeupdate","seeked","volumechange","ratechange"],O=class extends HTMLElement{static observedAttributes=["asset","stream","token","muted","loop"];video=h("video",{attrs:{playsinline:"",crossorigin:"anonymous",preload:"metadata",part:"video"}});#t;#r=0;#n=new I(this.video,this);#a=new AbortController;#e;#l=0;constructor(){super();let e=new CSSStyleSheet;e.replaceSync(ce),Object.assign(this.attachShadow({mode:"open"}),{adoptedStyleSheets:[e]}).append(this.#n.element);let{video:t}=this,i=Number(E("player.volume")??1);i>=0&&i<=1&&(t.volume=i);for(let r of Ke)t.addEventListener(r,()=>this.#i(r));t.addEventListener("volumechange",()=>A("player.volume",String(t.volume))),t.addEventListener("timeupdate",()=>this.#g()),t.addEventListener("resize",()=>t.videoHeight>0&&this.#i("qualitychange",{height:t.videoHeight}))}get currentTime(){return this.video.currentTime}set currentTime(e){this.video.currentTime=e}get duration(){return this.video.duration}get paused(){return this.video.paused}get qualities(){return this.#t?.heights()??[]}get chapters(){return this.#n.timeline.chapters}get quality(){return this.#r}set quality(e){if(e!==0&&!this.qualities.includes(e))throw new RangeError(`The quality must be one of ${[0,...this.qualities].join(", ")}.`);this.#r=e,this.#t?.choose(e)}get audioTracks(){return this.#t?.audioLanguages()??[]}get audioTrack(){return this.#t?.audioTrack()??0}set audioTrack(e){let t=[...this.audioTracks.keys()];if(!t.includes(e))throw new RangeError(`The audio track must be one of ${t.join(", ")||"none"}.`);this.#e&&(this.#e.audioTrack=e),this.#t?.chooseAudio(e)}async play(){this.video.readyState===HTMLMediaElement.HAVE_NOTHING&&await this.#d();let e=this.hasAttribute("stream")&&this.video.paused?this.#t?.liveEdge():void 0;e!==void 0&&(this.video.currentTime=e),await this.video.play()}pause(){this.video.pause()}connectedCallback(){this.#o(0)}disconnectedCallback(){this.#s()}attributeChangedCallback(e,t,i){e==="muted"||e==="loop"?this.video[e]=i!==null:this.isConnected&&t!==i&&this.#o(0)}#d(){let e=new AbortController,{signal:t}=e;return new Promise((r,o)=>{let a=()=>{let c=this.getAttribute("asset")??this.getAttribute("stream");this.#e?.id===c&&this.#e.error==="unsupported"&&o(new g("unsupported"))};this.video.addEventListener("loadedmetadata",()=>r(),{signal:t}),this.addEventListener("error",a,{signal:t}),a()}).finally(()=>e.abort())}#o(e){this.#s();let{signal:t}=this.#a=new AbortController,i=r=>t.aborted||this.#m(r instanceof g?r:new g("network"));setTimeout(()=>t.aborted||void this.#c(t,i).catch(i),e)}#s(){let{currentTime:e,paused:t,readyState:i}=this.video;this.#e&&this.#t&&i>0&&Object.assign(this.#e,{at:e,isPlaying:!t}),this.#a.abort(),this.#t?.close(),this.#t=void 0}async#c(e,t){let[i,r,o]=[this.getAttribute("asset"),this.getAttribute("stream"),this.getAttribute("token")??""],a=i??r;if(a===null)return;await Y(Promise.resolve()),e.throwIfAborted();let c=this.#e=this.#e?.id===a?this.#e:{id:a,isPlaying:this.hasAttribute("autoplay")},d=i===null?Z(fe,a,o):await ee(fe,a,o,e);if(e.throwIfAborted(),this.#h(d,e),d.hls===void 0&&d.mp4===void 0&&d.cover!==void 0)return;let u=this.#u()?pe(a):void 0,s=d.isLive?void 0:c.at??M(this.getAttribute("start")??"")??u;this.video.addEventListener("loadedmetadata",()=>this.#p(d,c.isPlaying),{signal:e,once:!0}),d.isLive&&this.video.addEventListener("ended",()=>t(new g("offline")),{signal:e}),this.#r=0,this.#t=await ue(this.video,d,{start:s,signal:e,failed:t})}#h({name:e,isLive:t,cover:i,sprites:r,chapters:o,hasAutomaticChapters:a},c){let{timeline:d}=this.#n;this.#n.describe(e,t),v(this.video,"poster",this.getAttribute("poster")??i),d.thumbnails=[],this.#n.showChapters([]);let u=(s,p)=>{fetch(s,{signal:c}).then(w=>w.text()).then(p).catch(()=>{})};r!==void 0&&u(r,s=>d.thumbnails=oe(s,r)),o!==void 0&&u(o,s=>{this.#n.showChapters(Q(s),a),this.#i("chapters",{chapters:this.chapters})})}#p({name:e},t){delete this.#e?.error,this.#n.say("");let i=this.#e?.audioTrack;i!==void 0&&i<this.audioTracks.length&&(this.audioTrack=i),this.#i("ready",{name:e,qualities:this.qualities,audioTracks:this.audioTracks});let r=o=>o.name==="NotAllowedError"?Object.assign(this.video,{muted:!0}).play():void 0;t&&this.video.play().catch(r).catch(()=>{})}#m({reason:e,message:t,isTemporary:i}){let r=this.video.ended;i?this.#o(qe):this.#s(),this.#n.say(l(e)),!(this.#e===void 0||this.#e.error===e)&&(this.#e.isPlaying||=r,this.#e.error=e,this.#i("error",{reason:e,message:t}))}#u(){return this.hasAttribute("asset")&&!["off","false","0"].includes(this.getAttribute("resume")??"")}#g(){let{currentTime:e,duration:t,readyState:i}=this.video;!this.#e||!this.#u()||i===0||Math.abs(e-this.#l)<je||me(this.#e.id,this.#l=e,t)}#i(e,t={}){let{currentTime:i,duration:r,muted:o,volume:a,playbackRate:c}=this.video;this.dispatchEvent(new CustomEvent(e,{detail:{currentTime:i,duration:r,muted:o,volume:a,playbackRate:c,...t}}))}};customElements.get("stoa-player")===void 0&&customElements.define("stoa-player",O);
