var e="stoa.reaction";export{e as a};
