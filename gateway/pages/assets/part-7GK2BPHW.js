var e={bytes:"Das ist zu lang. Es passen h\xF6chstens {count} Bytes, und manche Zeichen brauchen mehrere.",characters:"Das ist zu lang. Es passen h\xF6chstens {count} Zeichen."};export{e as words};
