function r(o){return`/v1/rooms/${encodeURIComponent(o)}`}export{r as a};
