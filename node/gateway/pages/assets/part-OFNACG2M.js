import"./part-PBE4OPS7.js";var e={verified:"Best\xE4tigt",explanation:"Das ist der Name des Kontos, mit dem diese Person angemeldet ist."};export{e as words};
