//! Language tags.

use std::borrow::Cow;

/// The buffer that RFC 5646 4.4.1 asks for.
const TAG_BYTES_MAX: usize = 35;
/// Each code of ISO 639-1, followed by its codes of ISO 639-2: for terminology, and for libraries.
const CODES: &str = "\
    aa aar,ab abk,ae ave,af afr,ak aka,am amh,an arg,ar ara,as asm,av ava,ay aym,az aze,ba bak,\
    be bel,bg bul,bh bih,bi bis,bm bam,bn ben,bo bod tib,br bre,bs bos,ca cat,ce che,ch cha,\
    co cos,cr cre,cs ces cze,cu chu,cv chv,cy cym wel,da dan,de deu ger,dv div,dz dzo,ee ewe,\
    el ell gre,en eng,eo epo,es spa,et est,eu eus baq,fa fas per,ff ful,fi fin,fj fij,fo fao,\
    fr fra fre,fy fry,ga gle,gd gla,gl glg,gn grn,gu guj,gv glv,ha hau,he heb,hi hin,ho hmo,\
    hr hrv,ht hat,hu hun,hy hye arm,hz her,ia ina,id ind,ie ile,ig ibo,ii iii,ik ipk,io ido,\
    is isl ice,it ita,iu iku,ja jpn,jv jav,ka kat geo,kg kon,ki kik,kj kua,kk kaz,kl kal,km khm,\
    kn kan,ko kor,kr kau,ks kas,ku kur,kv kom,kw cor,ky kir,la lat,lb ltz,lg lug,li lim,ln lin,\
    lo lao,lt lit,lu lub,lv lav,mg mlg,mh mah,mi mri mao,mk mkd mac,ml mal,mn mon,mr mar,\
    ms msa may,mt mlt,my mya bur,na nau,nb nob,nd nde,ne nep,ng ndo,nl nld dut,nn nno,no nor,\
    nr nbl,nv nav,ny nya,oc oci,oj oji,om orm,or ori,os oss,pa pan,pi pli,pl pol,ps pus,pt por,\
    qu que,rm roh,rn run,ro ron rum,ru rus,rw kin,sa san,sc srd,sd snd,se sme,sg sag,si sin,\
    sk slk slo,sl slv,sm smo,sn sna,so som,sq sqi alb,sr srp,ss ssw,st sot,su sun,sv swe,sw swa,\
    ta tam,te tel,tg tgk,th tha,ti tir,tk tuk,tl tgl,tn tsn,to ton,tr tur,ts tso,tt tat,tw twi,\
    ty tah,ug uig,uk ukr,ur urd,uz uzb,ve ven,vi vie,vo vol,wa wln,wo wol,xh xho,yi yid,yo yor,\
    za zha,zh zho chi,zu zul";

/// A BCP 47 tag in its usual letter case, also from a locale's name such as `pt_br`.
#[must_use]
pub fn language_tag(text: &str) -> Option<String> {
    let mut is_extended = false;
    let subtag = |(place, subtag): (usize, &str)| {
        let (first, rest) = subtag.split_at_checked(1)?;
        let lengths = if place == 0 { 2..=3 } else { 1..=8 };
        let is_valid =
            lengths.contains(&subtag.len()) && subtag.bytes().all(|it| it.is_ascii_alphanumeric());
        // All that follows a single letter is in lower case (RFC 5646 2.1.1).
        is_extended |= rest.is_empty();
        is_valid.then(|| match subtag.len() {
            2 if place > 0 && !is_extended => subtag.to_uppercase(),
            4 if !is_extended => first.to_uppercase() + &rest.to_lowercase(),
            _ => subtag.to_lowercase(),
        })
    };
    let subtags: Option<Vec<String>> = text.split(['-', '_']).enumerate().map(subtag).collect();
    Some(subtags?.join("-")).filter(|tag| tag.len() <= TAG_BYTES_MAX)
}

/// The BCP 47 tag for the language of a track. Containers have three letters, such as `ger` or
/// `deu`, where a tag must have two (RFC 5646 2.2.1). `None`: the language is unknown.
#[must_use]
pub fn track_language_tag(code: &str) -> Option<String> {
    let tag = language_tag(code).filter(|tag| tag != "und")?;
    let (primary, rest) = tag.split_at(tag.find('-').unwrap_or(tag.len()));
    let shortest = codes_of(primary).next().unwrap_or(primary);
    Some(format!("{shortest}{rest}"))
}

/// A tag with two letters for its language, where that has such a code.
#[must_use]
pub fn shortest_tag(tag: &str) -> Cow<'_, str> {
    // Every manifest compares its tracks, and most tags need no search.
    let has_long_code = tag.find('-').unwrap_or(tag.len()) == 3;
    let shortest = has_long_code.then(|| track_language_tag(tag)).flatten();
    shortest.map_or(Cow::Borrowed(tag), Cow::Owned)
}

/// The code of ISO 639-2 that MP4 has for a tag or another code. `None`: there is none.
#[must_use]
pub fn mp4_language_code(tag: &str) -> Option<String> {
    let tag = track_language_tag(tag)?;
    let primary = tag.split('-').next()?;
    let code = codes_of(primary).nth(1).unwrap_or(primary);
    (code.len() == 3 && code.bytes().all(|it| it.is_ascii_lowercase())).then(|| code.to_owned())
}

/// The codes of a language that has one of two letters; of another, none.
fn codes_of(code: &str) -> impl Iterator<Item = &'static str> + use<> {
    let row = CODES.split(',').find(|row| row.split(' ').any(|known| known == code));
    row.into_iter().flat_map(|row| row.split(' '))
}

#[cfg(test)]
mod tests {
    use super::{language_tag, mp4_language_code, track_language_tag};

    #[test]
    fn the_language_of_a_track_has_two_letters_in_a_tag_and_three_in_mp4() {
        let given = ["ger", "DEU", "pt-br", "yue", "und", "", "xx"];
        let tags = given.map(|code| track_language_tag(code).unwrap_or_default());
        assert_eq!(tags, ["de", "de", "pt-BR", "yue", "", "", "xx"]);
        let codes = given.map(|code| mp4_language_code(code).unwrap_or_default());
        assert_eq!(codes, ["deu", "deu", "por", "yue", "", "", ""]);
    }

    #[test]
    fn a_tag_gets_its_usual_letter_case() {
        let given = ["PT_br", "zh-hant-tw", "de-X-EN", "german", "de-", "de/../x"];
        let tags = given.map(|given| language_tag(given).unwrap_or_default());
        assert_eq!(tags, ["pt-BR", "zh-Hant-TW", "de-x-en", "", "", ""]);
    }
}
