var t=import.meta.url.startsWith("http")?new URL("..",import.meta.url).pathname.slice(0,-1):"";function r(){return location.origin+t}export{t as a,r as b};
