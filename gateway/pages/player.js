function v(i){let e=Number.isFinite(i)?Math.max(0,Math.floor(i)):0,t=s=>String(s).padStart(2,"0"),[n,r]=[Math.floor(e/3600),Math.floor(e/60)%60];return`${n>0?`${n}:${t(r)}`:r}:${t(e%60)}`}function y(i){return/^((?:\d+:){0,2}\d+(?:\.\d+)?)s?$/.exec(i.trim())?.[1]?.split(":").reduce((t,n)=>t*60+Number(n),0)}function c(i,e={},...t){let n=document.createElement(i);e.class!==void 0&&(n.className=e.class),e.text!==void 0&&(n.textContent=e.text);for(let[r,s]of Object.entries(e.attrs??{}))s!==void 0&&n.setAttribute(r,s);for(let[r,s]of Object.entries(e.on??{}))n.addEventListener(r,s);return n.append(...t.filter(r=>r!==void 0)),n}function M(i,e){i.textContent!==e&&(i.textContent=e)}function g(i,e,t){t===void 0?i.removeAttribute(e):i.getAttribute(e)!==t&&i.setAttribute(e,t)}function m(i,e){i.hidden===e&&(i.hidden=!e)}function k(i){return de(()=>localStorage,`stoa.${i}`)}function T(i,e){ue(()=>localStorage,`stoa.${i}`,e)}function de(i,e){try{return i().getItem(e)??void 0}catch{return}}function ue(i,e,t){try{i().setItem(e,t)}catch{}}var ce={"&amp;":"&","&lt;":"<","&gt;":">"};function _(i){return[...i.matchAll(/^([\d:.]+) +--> +([\d:.]+).*\r?\n(.+)/gm)].map(([,t="",n="",r=""])=>({start:y(t)??0,end:y(n)??0,title:r.replace(/&\w+;/g,s=>ce[s]??s)}))}function S(i,e){return i.filter(({start:t})=>t<=e+.001).length-1}var he={mic:"M12 3a3 3 0 0 0-3 3v5a3 3 0 0 0 6 0V6a3 3 0 0 0-3-3zM5.5 11a6.5 6.5 0 0 0 13 0M12 17.5V21M8.5 21h7",micOff:"M9 9.5V6a3 3 0 0 1 6 0v5a3 3 0 0 1-.3 1.3M13 13.8A3 3 0 0 1 9 11M5.5 11a6.5 6.5 0 0 0 10 5.5M18.5 11a6.5 6.5 0 0 1-.7 3M12 17.5V21M8.5 21h7M3.5 3.5l17 17",camera:"M4 6.5h9.5a2 2 0 0 1 2 2v7a2 2 0 0 1-2 2H4a2 2 0 0 1-2-2v-7a2 2 0 0 1 2-2zM15.5 11l6-3.5v9l-6-3.5",cameraOff:"M8.5 6.5h5a2 2 0 0 1 2 2v5M15.5 16a2 2 0 0 1-2 1.5H4a2 2 0 0 1-2-2v-7a2 2 0 0 1 2-2M15.5 11l6-3.5v9l-3-1.7M3.5 3.5l17 17",screen:"M4 4.5h16a1.5 1.5 0 0 1 1.5 1.5v9.5A1.5 1.5 0 0 1 20 17H4a1.5 1.5 0 0 1-1.5-1.5V6A1.5 1.5 0 0 1 4 4.5zM8.5 20.5h7M12 14V8M9.3 10.5 12 7.8l2.7 2.7",chat:"M4.5 4.5h15A1.5 1.5 0 0 1 21 6v9.5a1.5 1.5 0 0 1-1.5 1.5H11l-4.5 4v-4h-2A1.5 1.5 0 0 1 3 15.5V6a1.5 1.5 0 0 1 1.5-1.5zM7.5 9h9M7.5 12.5h6",people:"M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM2.5 20v-1a5 5 0 0 1 5-5h3a5 5 0 0 1 5 5v1M16 11.3a3.4 3.4 0 0 0 0-6.6M18 14.3a5 5 0 0 1 3.5 4.7v1",leave:"M3 14.5v-2c0-1 .5-2 1.5-2.4a20 20 0 0 1 15 0c1 .4 1.5 1.4 1.5 2.4v2c0 .6-.5 1-1.1 1l-3.4-.6a1 1 0 0 1-.8-1v-2a13 13 0 0 0-7.4 0v2a1 1 0 0 1-.8 1l-3.4.6c-.6 0-1.1-.4-1.1-1z",flip:"M20 11a8 8 0 0 0-14.5-3.5L4 9.5M4 4.5v5h5M4 13a8 8 0 0 0 14.5 3.5L20 14.5M20 19.5v-5h-5",pin:"M9 3.5h6M10 3.5v6l-3 3.5v1.5h10V13l-3-3.5v-6M12 14.5v6",copy:"M9 8.5h9.5A1.5 1.5 0 0 1 20 10v9.5a1.5 1.5 0 0 1-1.5 1.5H9a1.5 1.5 0 0 1-1.5-1.5V10A1.5 1.5 0 0 1 9 8.5zM4.5 15.5A1.5 1.5 0 0 1 4 14.3V5A1.5 1.5 0 0 1 5.5 3.5h8.3a1.5 1.5 0 0 1 1.2.5",check:"M4.5 12.5l5 5 10-11",close:"M5.5 5.5l13 13M18.5 5.5l-13 13",send:"M4 4.5l17 7.5-17 7.5 3-7.5zM7 12h7",stats:"M4 20V10M10 20V4M16 20v-8M21 20H2.5",settings:"M4 7h9M19 7h1M16 9.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM4 17h1M11 17h9M8 19.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5z",more:"M12 6.5v-.01M12 12.5v-.01M12 18.5v-.01",sound:"M4 9.5h3.5L12 5.5v13l-4.5-4H4zM15.5 9a4.2 4.2 0 0 1 0 6M18 6.5a7.8 7.8 0 0 1 0 11",link:"M10 14a4 4 0 0 0 5.7 0l3.6-3.6a4 4 0 0 0-5.7-5.7l-1.2 1.2M14 10a4 4 0 0 0-5.7 0l-3.6 3.6a4 4 0 0 0 5.7 5.7l1.2-1.2",back:"M14.5 5.5 8 12l6.5 6.5",out:"M10 4.5H6A1.5 1.5 0 0 0 4.5 6v12A1.5 1.5 0 0 0 6 19.5h4M15 8l4 4-4 4M19 12H9.5",attach:"M12 5v14M5 12h14",image:"M4.5 4.5h15A1.5 1.5 0 0 1 21 6v12a1.5 1.5 0 0 1-1.5 1.5h-15A1.5 1.5 0 0 1 3 18V6a1.5 1.5 0 0 1 1.5-1.5zM3.5 16.5l5-5 4 4 3-3 5 4.5M15.5 9.5v-.01",file:"M13.5 3.5H7A1.5 1.5 0 0 0 5.5 5v14A1.5 1.5 0 0 0 7 20.5h10a1.5 1.5 0 0 0 1.5-1.5V8.5zM13.5 3.5v5h5",download:"M12 4v11M7.5 11l4.5 4.5 4.5-4.5M5 19.5h14",trash:"M4.5 7h15M9.5 7V4.5h5V7M6.5 7l.8 12.5h9.4L17.5 7M10.2 10.5V16M13.8 10.5V16",place:"M12 21s7-6.3 7-11.2A7 7 0 0 0 5 9.8C5 14.7 12 21 12 21zM12 12.3a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5z",bellOff:"M9 19.5h6M6.5 16.5V11a5.5 5.5 0 0 1 8.5-4.6M17.5 11v5.5H8M3.5 3.5l17 17",live:"M12 13.6a1.6 1.6 0 1 0 0-3.2 1.6 1.6 0 0 0 0 3.2zM8.2 15.8a5.4 5.4 0 0 1 0-7.6M15.8 8.2a5.4 5.4 0 0 1 0 7.6M5.4 18.6a9.3 9.3 0 0 1 0-13.2M18.6 5.4a9.3 9.3 0 0 1 0 13.2",play:"M7.5 4.8v14.4L19 12z",pause:"M8 5v14M16 5v14",soundOff:"M4 9.5h3.5L12 5.5v13l-4.5-4H4zM16 9.5l5 5M21 9.5l-5 5",full:"M4 9V4.5h4.5M20 9V4.5h-4.5M4 15v4.5h4.5M20 15v4.5h-4.5",inset:"M10 18.5H4.5A1.5 1.5 0 0 1 3 17V6.5A1.5 1.5 0 0 1 4.5 5h15A1.5 1.5 0 0 1 21 6.5V10M13 13h8v6h-8z",heart:"M12 20S3.5 15 3.5 8.9A4.4 4.4 0 0 1 12 7.3a4.4 4.4 0 0 1 8.5 1.6C20.5 15 12 20 12 20z",hand:"M8 12V5.8a1.4 1.4 0 0 1 2.8 0V11M10.8 11V4.4a1.4 1.4 0 0 1 2.8 0V11M13.6 11V5.8a1.4 1.4 0 0 1 2.8 0V14c0 4-2 6.5-5.4 6.5-2.6 0-4-1.1-5.3-3.3L3.6 13.6a1.4 1.4 0 0 1 2.3-1.5L8 14.5",warning:"M12 4 2.5 20h19zM12 10v4.5M12 17.3v-.01"},U="http://www.w3.org/2000/svg";function pe(i){let e=document.createElementNS(U,"svg");e.setAttribute("viewBox","0 0 24 24"),e.setAttribute("class","icon"),e.setAttribute("aria-hidden","true");let t=document.createElementNS(U,"path");return t.setAttribute("d",he[i]),e.append(t),e}function D(i,e){i.getAttribute("data-icon")!==e&&(i.setAttribute("data-icon",e),i.querySelector("svg.icon")?.remove(),i.prepend(pe(e)))}var A=[.5,.75,1,1.25,1.5,2];function L(i){return[...i.textTracks].filter(({kind:e})=>e==="subtitles"||e==="captions")}function V(i,e){L(i).forEach((t,n)=>t.mode=n===e?"showing":"disabled")}function q(i,e,t,n){let r=e.qualities.length>1?e.qualities:[],s=L(i),a=s.findIndex(({mode:o})=>o==="showing"),l=(t?[]:A).map(o=>[o,o===1?"Normal":`${o}\xD7`]),u=n.map(({start:o,title:d},f)=>[f,`${v(o)} ${d}`]);return[E("Quality",[[0,"Auto"],...r.map(o=>[o,`${o}p`])],e.quality,o=>e.quality=o),E("Speed",l,i.playbackRate,o=>i.playbackRate=o),E("Audio",me(e.audioTracks).map((o,d)=>[d,o]),e.audioTrack,o=>e.audioTrack=o),E("Subtitles",[[-1,"Off"],...s.map((o,d)=>[d,fe(o)])],a,o=>V(i,o)),E("Chapter",u,S(n,i.currentTime),o=>i.currentTime=n[o]?.start??0)]}function E(i,e,t,n){let r=e.map(([l,u])=>c("option",{text:u,attrs:{value:String(l)}})),s=c("select",{attrs:{"aria-label":i},on:{change:()=>n(Number(s.value))}},...r);s.value=String(t);let a=c("label",{},c("span",{text:i}),s);return m(a,e.length>1),a}function me(i){let e=i.map(t=>N(t)??"Track");return e.map((t,n)=>e.filter(r=>r===t).length>1?`${t} ${n+1}`:t)}function fe({label:i,language:e}){let[t="",n]=e.split("-x-"),r=N(t)??(i||"On");return n===void 0?r:/^\d+$/.test(n)?`${r} ${n}`:`${r} + ${N(n)??"original"}`}function N(i){try{return i==="und"?void 0:new Intl.DisplayNames([i],{type:"language"}).of(i)}catch{return}}var ge=.1;function j(i,e,t,n){let r=i.target;if(i.ctrlKey||i.metaKey||i.altKey||r.closest("select"))return!1;let s=/^[ -~]$|^\w\w/.test(i.key)?i.key.toLowerCase():i.code.replace("Key","").toLowerCase();if(s===" "&&r.closest("button"))return!1;let a=d=>()=>Object.assign(e,{muted:!1,volume:Math.min(1,Math.max(0,e.volume+d*ge))}),l={" ":t.toggle,k:t.toggle,f:t.fullScreen,m:()=>e.muted=!e.muted,c:()=>V(e,L(e).findIndex(({mode:d})=>d==="showing")+1),arrowup:a(1),arrowdown:a(-1)},u=r.classList.contains("volume"),o=l[s]??(n||u?void 0:ve(e,s));return o?.(),o!==void 0}function ve(i,e){let t=s=>()=>Number.isFinite(s)&&(i.currentTime=s),n=s=>t(i.currentTime+s),r=s=>()=>i.playbackRate=A[A.indexOf(i.playbackRate)+s]??i.playbackRate;return/^\d$/.test(e)?t(i.duration*Number(e)/10):{arrowleft:n(-5),arrowright:n(5),j:n(-10),l:n(10),home:t(0),end:t(i.duration),"<":r(-1),">":r(1)}[e]}function W(i,e){return[...i.matchAll(/^([\d:.]+) +-->.*\r?\n(.+)#xywh=(\d+,\d+,\d+,\d+)/gm)].map(([,n="",r="",s=""])=>({start:y(n)??0,url:new URL(r,e).href,box:s.split(",").map(Number)}))}function F(i,e){return i.filter(({start:t})=>t<=e).at(-1)}var C=class{constructor(e){this.video=e;this.element=c("div",{class:"timeline"},this.preview,this.range,this.marks),m(this.preview,!1),this.range.addEventListener("input",()=>{this.isDragged=!0,this.point(this.range.valueAsNumber/e.duration)}),this.range.addEventListener("change",()=>{this.isDragged=!1,e.currentTime=this.range.valueAsNumber,m(this.preview,!1)}),this.range.addEventListener("pointermove",({clientX:t})=>{let{left:n,width:r}=this.range.getBoundingClientRect();this.point((t-n)/r)}),this.range.addEventListener("pointerleave",()=>m(this.preview,!1))}video;element;thumbnails=[];range=c("input",{attrs:{type:"range",min:"0",max:"0",step:"any","aria-label":"Position"}});picture=c("div",{class:"thumbnail"});label=c("span");title=c("div",{class:"title",attrs:{dir:"auto"}});preview=c("div",{class:"preview"},this.picture,this.title,this.label);marks=c("div",{class:"marks"});marked=[];isDragged=!1;get chapters(){return this.marked}set chapters(e){this.marked=e,this.marks.replaceChildren(...e.slice(1).map(({start:t})=>{let n=c("i");return n.style.setProperty("--start",String(t)),n}))}titleAt(e){return this.marked[S(this.marked,e)]?.title??""}render(){let{buffered:e,currentTime:t}=this.video,n=Number.isFinite(this.video.duration)?this.video.duration:0;g(this.range,"max",String(n)),g(this.range,"aria-valuetext",[`${v(t)} of ${v(n)}`,this.titleAt(t)].filter(Boolean).join(", ")),this.marks.style.setProperty("--duration",String(n)),m(this.marks,n>0),this.isDragged||(this.range.value=String(t));let r=Array.from({length:e.length},(a,l)=>e.start(l)<=t?e.end(l):0),s=a=>`${n>0?100*a/n:0}%`;this.range.style.setProperty("--played",s(this.range.valueAsNumber)),this.range.style.setProperty("--loaded",s(Math.max(0,...r)))}point(e){let t=Math.min(1,Math.max(0,e))*this.video.duration;if(!Number.isFinite(t))return;let n=F(this.thumbnails,t),[r,s,a,l]=n?.box??[];m(this.picture,n!==void 0),n&&Object.assign(this.picture.style,{width:`${a}px`,height:`${l}px`,background:`url("${n.url}") -${r}px -${s}px`}),M(this.title,this.titleAt(t)),M(this.label,v(t)),m(this.preview,!0);let u=this.element.clientWidth-this.preview.offsetWidth;this.preview.style.left=`${Math.max(0,Math.min(u,e*this.element.clientWidth-this.preview.offsetWidth/2))}px`}};var be=2500,ye=["play","pause","playing","waiting","canplay","timeupdate","durationchange","progress","volumechange","emptied","loadedmetadata"],R=class{constructor(e,t){this.video=e;this.player=t;this.timeline=new C(e);let n=c("div",{class:"buttons"},this.playing,this.mute,this.volume,this.time,this.chapter,this.settings,this.inset,this.full),r=c("div",{class:"bar",attrs:{part:"controls"}},this.timeline.element,n);this.element=c("div",{class:"player",attrs:{tabindex:"0",role:"group"}},e,this.start,this.notice,r,this.menu),x(this.start,"play","Play"),x(this.settings,"settings","Settings"),x(this.inset,"inset","Picture in picture"),x(this.full,"full","Full screen"),this.listen(),this.describe("",!1),this.say("")}video;player;element;timeline;start=w("start",()=>this.toggle());playing=w("",()=>this.toggle());mute=w("",()=>this.video.muted=!this.video.muted);volume=c("input",{class:"volume",attrs:{type:"range",min:"0",max:"1",step:"0.05","aria-label":"Volume"}});time=c("span",{class:"time"});chapter=c("span",{class:"chapter"});settings=w("",()=>this.showMenu(this.menu.hidden));inset=w("",()=>{(document.pictureInPictureElement?document.exitPictureInPicture():this.video.requestPictureInPicture()).catch(()=>{})});full=w("",()=>this.fullScreen());menu=c("div",{class:"menu",attrs:{role:"group","aria-label":"Settings"}});notice=c("p",{class:"notice",attrs:{role:"status"}});isLive=!1;idleTimer;describe(e,t){this.isLive=t,g(this.element,"aria-label",e===""?"Video player":`Video player: ${e}`),this.showMenu(!1),this.render()}showChapters(e){this.timeline.chapters=e,this.render()}say(e){M(this.notice,e),this.element.classList.toggle("failed",e!=="")}toggle=()=>{this.video.paused?this.player.play().catch(()=>{}):this.video.pause()};fullScreen=()=>{this.element.matches(":fullscreen")?document.exitFullscreen():document.fullscreenEnabled?this.element.requestFullscreen().catch(()=>{}):this.video.webkitEnterFullscreen?.()};listen(){let{element:e,video:t}=this;for(let n of ye)t.addEventListener(n,()=>this.render());this.volume.addEventListener("input",()=>Object.assign(t,{volume:this.volume.valueAsNumber,muted:!1})),t.addEventListener("pointerup",({pointerType:n,button:r})=>{let s=n==="touch"&&!e.classList.contains("awake")&&!t.paused;this.menu.hidden?r===0&&!s&&this.toggle():this.showMenu(!1)}),t.addEventListener("dblclick",this.fullScreen);for(let n of["pointermove","pointerup","keydown","focusin"])e.addEventListener(n,()=>this.wake());e.addEventListener("keydown",n=>{n.key==="Escape"&&!this.menu.hidden?(this.showMenu(!1),this.settings.focus()):j(n,t,this,this.isLive)&&n.preventDefault()})}wake(){this.element.classList.add("awake"),clearTimeout(this.idleTimer),this.idleTimer=setTimeout(()=>this.element.classList.remove("awake"),be)}showMenu(e){this.menu.replaceChildren(...e?q(this.video,this.player,this.isLive,this.timeline.chapters):[]),m(this.menu,e),g(this.settings,"aria-expanded",String(e)),this.menu.querySelector("label:not([hidden]) select")?.focus()}render(){let{paused:e,muted:t,volume:n,currentTime:r,duration:s,readyState:a,videoWidth:l}=this.video;this.element.classList.toggle("paused",e),this.element.classList.toggle("waiting",!e&&a<HTMLMediaElement.HAVE_FUTURE_DATA),x(this.playing,e?"play":"pause",e?"Play":"Pause"),x(this.mute,t||n===0?"soundOff":"sound",t?"Unmute":"Mute"),this.volume.value=String(t?0:n),this.volume.style.setProperty("--played",`${t?0:100*n}%`),M(this.time,this.isLive?"\u25CF Live":`${v(r)} / ${v(s)}`),M(this.chapter,this.timeline.titleAt(r)),m(this.timeline.element,!this.isLive),m(this.settings,!this.isLive||this.player.qualities.length>1||this.player.audioTracks.length>1),m(this.inset,document.pictureInPictureEnabled===!0&&l>0),this.timeline.render()}};function w(i,e){return c("button",{class:i,attrs:{type:"button"},on:{click:e}})}function x(i,e,t){D(i,e),g(i,"aria-label",t),g(i,"title",t)}function K(i,e){return e===""||/[?&]txSe(cret|rect)=/.test(i)?i:`${i}${i.includes("?")?"&":"?"}${e}`}var p=class extends Error{constructor(t,n=t==="notReady"||t==="offline"||t==="network"){super(Me[t]);this.reason=t;this.isTemporary=n}reason;isTemporary},Me={forbidden:"This link has expired, or is not valid on this page.",notFound:"This video does not exist any more.",notReady:"This video is not ready yet.",offline:"Not live at the moment.",network:"The video cannot be loaded. Trying again \u2026",unsupported:"This browser cannot play this video."};function P(i,e){return i===401||i===403?new p("forbidden"):i===404||i===410?new p(e?"offline":"notFound"):new p(i===409?"notReady":"network")}function B(i,e,t){return{name:e,isLive:!0,hls:Y(i,`live/${encodeURIComponent(e)}/all.m3u8`,t),subtitles:[]}}async function G(i,e,t,n){let r=await fetch(Y(i,`library/${encodeURIComponent(e)}/play.json`,t),{signal:n}).catch(()=>{});if(!r?.ok)throw P(r?.status??0,!1);let s=await r.json(),a=l=>l&&new URL(l,i).href;return{name:s.name??"",isLive:!1,hls:a(s.hls),mp4:a(s.mp4),cover:a(s.cover),sprites:a(s.sprites),chapters:a(s.chapters),licence:a(s.licence),subtitles:Object.entries(s.subtitles??{}).map(([l,u])=>[l,new URL(u,i).href])}}function Y(i,e,t){return Object.assign(new URL(e,i),{search:t.trim()}).href}var we="application/vnd.apple.mpegurl",xe=60,Ee=5;async function X(i,e,t){let n=i.canPlayType(we)!=="",r=n&&"webkitSetPresentationMode"in i;if(e.hls!==void 0&&!r&&"MediaSource"in window){let{default:s}=await import("./assets/part-J5MFYSIV.js");if(t.signal.throwIfAborted(),s.isSupported())return ke(s,i,e,e.hls,t)}if(e.hls!==void 0&&n)return Q(i,{...e,subtitles:[]},e.hls,t);if(e.mp4===void 0)throw new p("unsupported");return Q(i,e,e.mp4,t)}function ke(i,e,{isLive:t,licence:n,subtitles:r},s,{start:a,signal:l,failed:u}){let o=new URL(s).search.slice(1),d=new i({startPosition:a??-1,backBufferLength:xe,capLevelToPlayerSize:!0,subtitleTrackController:void 0,subtitleStreamController:void 0,timelineController:void 0,...t&&{xhrSetup:(h,b)=>h.open("GET",K(b,o),!0)},...n!==void 0&&{emeEnabled:!0,drmSystems:{"org.w3.clearkey":{licenseUrl:n}}}}),f=-1/0,O=()=>{if(Math.abs(e.currentTime-f)<Ee)return u(new p("unsupported"));f=e.currentTime,d.recoverMediaError()},{ErrorDetails:H,ErrorTypes:I}=i,se=[H.MANIFEST_INCOMPATIBLE_CODECS_ERROR,H.BUFFER_INCOMPATIBLE_CODECS_ERROR,H.BUFFER_ADD_CODEC_ERROR];d.on(i.Events.ERROR,(h,{fatal:b,type:z,details:ae,response:le})=>{if(b){if(z===I.NETWORK_ERROR)return u(P(le?.code??0,t));if(z!==I.MEDIA_ERROR||se.includes(ae))return u(new p("unsupported"));O()}}),e.addEventListener("error",O,{signal:l}),d.loadSource(s),d.attachMedia(e);let oe=J(e,r);return{heights:()=>[...new Set(d.levels.map(({height:h})=>h))].filter(Boolean).sort((h,b)=>b-h),choose:h=>d.nextLevel=h===0?-1:d.levels.map(b=>b.height).lastIndexOf(h),audioLanguages:()=>d.audioTracks.map(({lang:h})=>h??""),audioTrack:()=>Math.max(d.audioTrack,0),chooseAudio:h=>d.audioTrack=h,liveEdge:()=>d.liveSyncPosition??void 0,close:()=>{oe.forEach(h=>h.remove()),d.destroy()}}}function Q(i,{isLive:e,subtitles:t},n,{start:r,signal:s,failed:a}){let l=async()=>{let o=await fetch(n,{method:"HEAD",signal:s}).then(f=>f.status,()=>0),d=i.error?.code===MediaError.MEDIA_ERR_NETWORK;s.aborted||a(o===200&&!d?new p("unsupported"):P(o,e))};i.addEventListener("error",()=>{l()},{signal:s}),r!==void 0&&i.addEventListener("loadedmetadata",()=>i.currentTime=r,{signal:s,once:!0}),J(i,t),i.src=n;let u=()=>Array.from(i.audioTracks??[]);return{heights:()=>[],choose:()=>{},audioLanguages:()=>u().map(({language:o})=>o),audioTrack:()=>Math.max(u().findIndex(({enabled:o})=>o),0),chooseAudio:o=>u().forEach((d,f)=>d.enabled=f===o),liveEdge:()=>i.seekable.length>0?i.seekable.end(i.seekable.length-1):void 0,close:()=>{i.replaceChildren(),i.removeAttribute("src"),i.load()}}}function J(i,e){return e.map(([t,n])=>i.appendChild(c("track",{attrs:{kind:"subtitles",srclang:t,src:n}})))}var Z=`/* The player's shadow root. Pages set its size, and --stoa-accent. */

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
`;var Se=100,ee=5;function te(i){return ne().find(([e])=>e===i)?.[1]}function ie(i,e,t){let n=ne().filter(([s])=>s!==i),r=e>ee&&e<t-ee?[[i,e]]:[];T("player.positions",[...r,...n].slice(0,Se).map(s=>s.join("=")).join(" "))}function ne(){return(k("player.positions")??"").split(" ").map(e=>e.split("=")).flatMap(([e="",t])=>Number(t)>0?[[e,Number(t)]]:[])}var re=new URL(".",import.meta.url),Ae=3e3,Le=2,Ce=["play","pause","ended","timeupdate","seeked","volumechange","ratechange"],$=class extends HTMLElement{static observedAttributes=["asset","stream","token","muted","loop"];video=c("video",{attrs:{playsinline:"",crossorigin:"anonymous",preload:"metadata",part:"video"}});#t;#r=0;#i=new R(this.video,this);#a=new AbortController;#e;#l=0;constructor(){super();let e=new CSSStyleSheet;e.replaceSync(Z),Object.assign(this.attachShadow({mode:"open"}),{adoptedStyleSheets:[e]}).append(this.#i.element);let{video:t}=this,n=Number(k("player.volume")??1);n>=0&&n<=1&&(t.volume=n);for(let r of Ce)t.addEventListener(r,()=>this.#n(r));t.addEventListener("volumechange",()=>T("player.volume",String(t.volume))),t.addEventListener("timeupdate",()=>this.#f()),t.addEventListener("resize",()=>t.videoHeight>0&&this.#n("qualitychange",{height:t.videoHeight}))}get currentTime(){return this.video.currentTime}set currentTime(e){this.video.currentTime=e}get duration(){return this.video.duration}get paused(){return this.video.paused}get qualities(){return this.#t?.heights()??[]}get chapters(){return this.#i.timeline.chapters}get quality(){return this.#r}set quality(e){if(e!==0&&!this.qualities.includes(e))throw new RangeError(`The quality must be one of ${[0,...this.qualities].join(", ")}.`);this.#r=e,this.#t?.choose(e)}get audioTracks(){return this.#t?.audioLanguages()??[]}get audioTrack(){return this.#t?.audioTrack()??0}set audioTrack(e){let t=[...this.audioTracks.keys()];if(!t.includes(e))throw new RangeError(`The audio track must be one of ${t.join(", ")||"none"}.`);this.#e&&(this.#e.audioTrack=e),this.#t?.chooseAudio(e)}async play(){this.video.readyState===HTMLMediaElement.HAVE_NOTHING&&await this.#u();let e=this.hasAttribute("stream")&&this.video.paused?this.#t?.liveEdge():void 0;e!==void 0&&(this.video.currentTime=e),await this.video.play()}pause(){this.video.pause()}connectedCallback(){this.#s(0)}disconnectedCallback(){this.#o()}attributeChangedCallback(e,t,n){e==="muted"||e==="loop"?this.video[e]=n!==null:this.isConnected&&t!==n&&this.#s(0)}#u(){let e=new AbortController,{signal:t}=e;return new Promise((r,s)=>{let a=()=>{let l=this.getAttribute("asset")??this.getAttribute("stream");this.#e?.id===l&&this.#e.error==="unsupported"&&s(new p("unsupported"))};this.video.addEventListener("loadedmetadata",()=>r(),{signal:t}),this.addEventListener("error",a,{signal:t}),a()}).finally(()=>e.abort())}#s(e){this.#o();let{signal:t}=this.#a=new AbortController,n=r=>t.aborted||this.#m(r instanceof p?r:new p("network"));setTimeout(()=>t.aborted||void this.#c(t,n).catch(n),e)}#o(){let{currentTime:e,paused:t,readyState:n}=this.video;this.#e&&this.#t&&n>0&&Object.assign(this.#e,{at:e,isPlaying:!t}),this.#a.abort(),this.#t?.close(),this.#t=void 0}async#c(e,t){let[n,r,s]=[this.getAttribute("asset"),this.getAttribute("stream"),this.getAttribute("token")??""],a=n??r;if(a===null)return;let l=this.#e=this.#e?.id===a?this.#e:{id:a,isPlaying:this.hasAttribute("autoplay")},u=n===null?B(re,a,s):await G(re,a,s,e);if(e.throwIfAborted(),this.#h(u,e),u.hls===void 0&&u.mp4===void 0&&u.cover!==void 0)return;let o=this.#d()?te(a):void 0,d=u.isLive?void 0:l.at??y(this.getAttribute("start")??"")??o;this.video.addEventListener("loadedmetadata",()=>this.#p(u,l.isPlaying),{signal:e,once:!0}),u.isLive&&this.video.addEventListener("ended",()=>t(new p("offline")),{signal:e}),this.#r=0,this.#t=await X(this.video,u,{start:d,signal:e,failed:t})}#h({name:e,isLive:t,cover:n,sprites:r,chapters:s},a){let{timeline:l}=this.#i;this.#i.describe(e,t),g(this.video,"poster",this.getAttribute("poster")??n),l.thumbnails=[],this.#i.showChapters([]);let u=(o,d)=>{fetch(o,{signal:a}).then(f=>f.text()).then(d).catch(()=>{})};r!==void 0&&u(r,o=>l.thumbnails=W(o,r)),s!==void 0&&u(s,o=>{this.#i.showChapters(_(o)),this.#n("chapters",{chapters:this.chapters})})}#p({name:e},t){delete this.#e?.error,this.#i.say("");let n=this.#e?.audioTrack;n!==void 0&&n<this.audioTracks.length&&(this.audioTrack=n),this.#n("ready",{name:e,qualities:this.qualities,audioTracks:this.audioTracks});let r=s=>s.name==="NotAllowedError"?Object.assign(this.video,{muted:!0}).play():void 0;t&&this.video.play().catch(r).catch(()=>{})}#m({reason:e,message:t,isTemporary:n}){let r=this.video.ended;n?this.#s(Ae):this.#o(),this.#i.say(t),!(this.#e===void 0||this.#e.error===e)&&(this.#e.isPlaying||=r,this.#e.error=e,this.#n("error",{reason:e,message:t}))}#d(){return this.hasAttribute("asset")&&!["off","false","0"].includes(this.getAttribute("resume")??"")}#f(){let{currentTime:e,duration:t,readyState:n}=this.video;!this.#e||!this.#d()||n===0||Math.abs(e-this.#l)<Le||ie(this.#e.id,this.#l=e,t)}#n(e,t={}){let{currentTime:n,duration:r,muted:s,volume:a,playbackRate:l}=this.video;this.dispatchEvent(new CustomEvent(e,{detail:{currentTime:n,duration:r,muted:s,volume:a,playbackRate:l,...t}}))}};customElements.get("stoa-player")===void 0&&customElements.define("stoa-player",$);
