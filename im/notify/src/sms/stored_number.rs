//! Finding a phone's rows. They are stored under the MAC of one spelling of its number, which
//! cannot be converted, so every spelling is looked up.

use proto::store::View;
use state_chat::sms::{opt_outs, phones};

use crate::sms::{keys::Keys, number::PhoneNumber, numbering_plan};

/// The spelling under which a phone has its account, or would get one. If it has an account under
/// each of two, the given spelling decides.
pub(crate) fn of_account(rows: &dyn View, keys: &Keys, number: &PhoneNumber) -> PhoneNumber {
    // All are looked up, so that the time does not tell whether there is an account.
    let mut owned = number.spellings();
    owned.retain(|spelling| phones::owner(rows, keys.number(spelling)).is_some());
    owned.into_iter().next().unwrap_or_else(|| number.canonical())
}

/// The spellings under which a phone has opted out.
pub(crate) fn opted_out(rows: &dyn View, keys: &Keys, number: &PhoneNumber) -> Vec<PhoneNumber> {
    let has_row = |spelling: &PhoneNumber| opt_outs::get(rows, keys.number(spelling)).is_some();
    let mut spellings = number.spellings();
    spellings.retain(has_row);

    // Old rows may have a calling code that was typed without its plus as a part of the national
    // number. If no phone has that number, its opt-out means this one.
    let is_misread = |doubled: &PhoneNumber| {
        has_row(doubled) && !numbering_plan::is_in_known_range(&doubled.stored_e164())
    };
    spellings.extend(Some(number.with_doubled_calling_code()).filter(is_misread));
    spellings
}

/// The spelling under which the log will find a phone's opt-out, or else the given one.
pub(crate) fn of_opt_out(rows: &dyn View, keys: &Keys, number: PhoneNumber) -> PhoneNumber {
    opted_out(rows, keys, &number).into_iter().next().unwrap_or(number)
}

#[cfg(test)]
mod tests {
    use proto::{
        im,
        im::{Credential, UserId, account::NewAccount},
        level::Level,
        store::{Batch, Memory},
        time::LogTime,
    };
    use state_chat::{
        domain::Chat,
        model::{Actor, ChatAction, ChatCommand},
        sms::{
            Sms, SmsCommand, phones,
            phones::{Authority, Binding},
        },
    };
    use state_machine::{Domain, Machine};
    use state_registry::DOMAINS;

    use super::of_account;
    use crate::sms::{keys::Keys, number::PhoneNumber};

    fn apply<D: Domain>(rows: &mut Memory, command: &D::Command) {
        let command = state_machine::encode::<D>(command).unwrap();
        let mut changes = Batch::new();
        Machine::new(DOMAINS)
            .apply(&*rows, LogTime(1), Level::MAX, &command, &mut changes)
            .unwrap();
        rows.write(changes);
    }

    /// Makes an account whose phone is stored in exactly this spelling, as old rows may have it.
    fn add_account(rows: &mut Memory, keys: &Keys, user: &str, spelling: &str) {
        let user = UserId::try_from(user).unwrap();
        let account = NewAccount {
            user: user.clone(),
            credential: Credential::External,
            profile: im::account::Profile::default(),
            rules: im::account::ContactRules::default(),
        };
        let action = ChatAction::ImportAccounts { accounts: vec![account] };
        apply::<Chat>(rows, &ChatCommand { actor: Actor::Backend { user: None }, action });

        let phone = keys.new_phone(&PhoneNumber::from_stored(spelling).unwrap()).unwrap();
        let binding = Binding { user, phone, authority: Authority::Backend };
        apply::<Sms>(rows, &SmsCommand::Bind(Box::new(binding)));
    }

    fn owner_of(rows: &Memory, keys: &Keys, typed: &str) -> Option<UserId> {
        let number = of_account(rows, keys, &PhoneNumber::parse(typed).unwrap());
        phones::owner(rows, keys.number(&number))
    }

    #[test]
    fn two_accounts_of_one_phone_each_keep_their_login() {
        let keys = Keys::new("secret");
        let mut rows = Memory::default();
        let accounts = [("ada", "+541123456789"), ("bob", "+5491123456789")];
        for (user, spelling) in accounts {
            add_account(&mut rows, &keys, user, spelling);
        }

        for (user, spelling) in accounts {
            assert_eq!(owner_of(&rows, &keys, spelling).unwrap().as_str(), user);
        }
    }

    #[test]
    fn an_account_under_another_spelling_is_found_by_each_and_its_owner_can_give_it_up() {
        let keys = Keys::new("secret");
        for (stored, e164) in
            [("+541123456789", "+5491123456789"), ("+551187654321", "+5511987654321")]
        {
            let mut rows = Memory::default();
            add_account(&mut rows, &keys, "ada", stored);
            let ada = owner_of(&rows, &keys, stored).unwrap();
            assert_eq!(owner_of(&rows, &keys, e164).as_ref(), Some(&ada));

            // The code that confirms the change goes to the phone, under the stored spelling's MAC.
            let number = keys.open_number(&phones::of_user(&rows, &ada).unwrap().sealed).unwrap();
            assert_eq!(number.e164(), e164);
            assert_eq!(phones::owner(&rows, keys.number(&number)).as_ref(), Some(&ada));

            let unbind = SmsCommand::Unbind { user: ada, authority: Authority::Backend };
            apply::<Sms>(&mut rows, &unbind);
            assert_eq!(owner_of(&rows, &keys, e164), None);
        }
    }
}
