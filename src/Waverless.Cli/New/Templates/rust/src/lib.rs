//! Greets the caller and stores the latest name in a key. app.yaml defines the triggers.

waverless::export!(hello);

fn hello() -> waverless::Result<String> {
    let text = waverless::request::text()?;
    let name = if text.is_empty() { "world" } else { &text };
    waverless::set("greeting_last", name)?;
    Ok(format!("hello {name}"))
}
