//! Counts the copies of each book. Each function is a transaction, so no copy is sold twice.

use waverless::{enqueue, get, invoke, request, set, Error, Result};

waverless::export!(deliver, reserve);

/// Takes "ISBN COPIES CENTS", and returns the number of copies in stock.
fn deliver() -> Result<String> {
    let delivery = request::text()?;
    let [isbn, copies, cents] = words(&delivery)?;
    let checked = invoke("isbn/check", isbn)?;
    let isbn = checked.text()?;
    let total = (in_stock(isbn)? + number(copies)?).to_string();
    set(format!("copies_{isbn}"), &total)?;
    set(format!("price_{isbn}"), number(cents)?.to_string())?;
    Ok(total)
}

/// Takes "ORDER ISBN COPIES CENTS". The new count and the message are one commit.
fn reserve() -> Result {
    let order = request::text()?;
    let [id, isbn, copies, _] = words(&order)?;
    match in_stock(isbn)?.checked_sub(number(copies)?) {
        Some(left) => {
            set(format!("copies_{isbn}"), left.to_string())?;
            enqueue("invoices/issue", &order)
        }
        None => enqueue("shop/update", format!("{id} sold-out")),
    }
}

fn in_stock(isbn: &str) -> Result<u64> {
    let entry = get(format!("copies_{isbn}"))?;
    entry.map_or(Ok(0), |entry| entry.text()?.parse().map_err(Error::failed))
}

fn number(text: &str) -> Result<u64> {
    text.parse::<u32>().map(u64::from).map_err(Error::bad_payload)
}

fn words<const N: usize>(text: &str) -> Result<[&str; N]> {
    let words: Vec<_> = text.split_ascii_whitespace().collect();
    words.try_into().map_err(|_| Error::bad_payload(format!("Expected {N} words.")))
}
