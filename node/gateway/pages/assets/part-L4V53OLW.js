import"./part-PBE4OPS7.js";var e={verified:"Verificado",explanation:"Es el nombre de la cuenta con la que ha iniciado sesi\xF3n."};export{e as words};
