use std::io::{self, Seek, SeekFrom, Write};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use waverless::*;

export!(save, verify, dispatch, decide, receive, job, tick, changed);
export!(calls, outbound, web, reject, later);

const HOUR: Duration = Duration::from_secs(3600);
const MOMENT: Duration = Duration::from_micros(1);

fn year_2100() -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(4_102_444_800)
}

fn seen(name: &[u8], value: impl AsRef<[u8]>) -> Result {
    set([b"seen/", name].concat(), value)
}

fn keys(entries: impl Iterator<Item = Result<Entry>>) -> Result<String> {
    entries.map(|entry| Ok(String::from_utf8(entry?.key).unwrap())).collect()
}

fn save() -> Result<String> {
    let text = request::text()?;
    set("k/big", &text)?;
    set("k/empty", "")?;
    set_expiring("k/ü", "x", Expiry::After(HOUR))?;
    set_expiring("k/at", "🌍", Expiry::At(year_2100()))?;
    set("k/gone", "x")?;
    delete("k/gone")?;
    let options = BlobOptions { content_type: Some("text/x-test"), file_name: Some("ü.txt") };
    let mut blob = create_blob("blob", options)?;
    write!(blob, "head{text}")?;
    set_blob(blob, Some(HOUR))?;
    let error = set("undeclared", text).unwrap_err();
    assert_eq!(error.status(), Status::PermissionDenied);
    Ok(error.to_string())
}

fn verify() -> Result {
    let text = request::text()?;
    let big = get("k/big")?.unwrap();
    assert!(big.text()? == text && big.expires_at.is_none());
    assert!(get("k/empty")?.unwrap().value.is_empty() && get("k/gone")?.is_none());
    assert!(get("k/ü")?.unwrap().expires_at > Some(now()));
    assert_eq!(get("k/at")?.unwrap().expires_at, Some(year_2100()));
    assert_eq!(get_many(["k/empty", "k/gone", "k/at"])?, [get("k/empty")?, None, get("k/at")?]);
    assert_eq!(keys(scan("k/").page_size(1))?, "k/atk/bigk/emptyk/ü");
    assert_eq!(keys(scan_range("k/at", "k/empty").reverse().take(1))?, "k/big");
    assert!(scan("k/big").keys_only().next().unwrap()?.value.is_empty());

    let mut batch = Batch::new()?;
    batch.require_present("k/big")?;
    batch.require_absent("k/empty")?;
    batch.set("seen/discarded", "batch")?;
    assert_eq!(batch.commit().unwrap_err().failed_condition(), Some(1));
    let mut batch = Batch::new()?;
    batch.require_revision("k/big", big.revision)?;
    batch.set("seen/batch", "1")?;
    batch.commit()?;
    assert!(lock("k/lock")?.token() > (0, 0));
    let _shared = lock_shared("k/shared")?;

    assert!(open_blob("k/gone")?.is_none());
    let mut blob = open_blob("blob")?.unwrap();
    assert_eq!(blob.content_type().unwrap() + &blob.file_name().unwrap(), "text/x-testü.txt");
    assert_eq!(blob.revision(), big.revision);
    assert_eq!(blob.seek(SeekFrom::End(-(text.len() as i64)))?, 4);
    io::copy(&mut blob, &mut response::Body)?;
    assert_eq!(blob.stream_position()?, blob.length());
    Ok(())
}

fn dispatch() -> Result<String> {
    let plain = EnqueueOptions::default();
    let once =
        EnqueueOptions { idempotency_key: Some("once"), ordering_key: Some("order"), ..plain };
    let debounce = Some(Debounce { key: "d", quiet: MOMENT, longest: HOUR });
    enqueue("receive", "retry")?;
    enqueue_with("receive", "once", once)?;
    enqueue_with("receive", "merged", EnqueueOptions { debounce, ..plain })?;
    enqueue_with("receive", "discarded", EnqueueOptions { delay: Some(HOUR), ..plain })?;
    let options = JobOptions {
        priority: Some(Priority::Low),
        fairness_key: Some("ada"),
        then: Some("receive"),
        ..Default::default()
    };
    assert!(!enqueue_job("job", "", options)?.is_empty());
    set_timer("soon", "tick", "🌍", Schedule::after(MOMENT))?;
    set_timer("far", "tick", "", Schedule::at(year_2100()))?;
    set_timer(
        "leap",
        "tick",
        "",
        Schedule::cron("0 3 29 2 *", Some("UTC")).misfire(Misfire::Skip),
    )?;
    set_timer("hourly", "tick", "", Schedule::every(HOUR).overlap())?;
    let named = WorkflowOptions { id: Some("named"), restart: true, ..Default::default() };
    start_workflow("peer/approve", "40", named)?;
    start_workflow("peer/approve", "0", Default::default())
}

fn decide() -> Result {
    delete_timer("hourly")?;
    signal_workflow("peer/approve", "named", "add", "2")?;
    cancel_workflow("peer/approve", &request::text()?)
}

fn receive() -> Result {
    assert_eq!(peek_events()[0].trigger, Trigger::Message);
    while let Some(event) = next_event() {
        seen(&event.payload, event.attempt.to_string())?;
        if event.payload == b"retry" && event.attempt == 1 {
            fail_event("not yet")?;
        }
    }
    Ok(())
}

fn job() -> Result<String> {
    assert_eq!((invocation::priority(), invocation::attempt()), (Priority::Low, 1));
    report_progress(0.5, "half")?;
    append_output("row 🌍")?;
    Ok(invocation::fairness_key().unwrap())
}

fn tick() -> Result {
    let event = next_event().unwrap();
    let timer = event.timer.unwrap();
    assert!(event.trigger == Trigger::Timer && timer.scheduled > UNIX_EPOCH);
    seen(timer.name.as_bytes(), event.payload)
}

fn changed() -> Result {
    let event = next_event().unwrap();
    assert!(event.trigger == Trigger::KeySet && event.revision > 0 && !event.id.is_empty());
    seen(&event.key, event.value.unwrap())
}

fn calls() -> Result<Vec<u8>> {
    assert_eq!(invoke("peer/missing", "").unwrap_err().status(), Status::NotFound);
    assert_eq!(invoke("reject", "").unwrap_err().status(), Status::BadPayload);
    assert_eq!(invoke("later", "").unwrap_err().retry_after(), Some(Duration::from_secs(7)));
    let once = InvokeOptions { idempotency_key: Some("once"), ..Default::default() };
    assert_eq!(invoke_with("peer/echo", "x", once)?.status, 200);
    Ok(invoke("peer/echo", request::bytes()?)?.body)
}

fn outbound() -> Result<String> {
    let refused = http::get(&config("unlisted").unwrap()).unwrap_err();
    assert_eq!(refused.status(), Status::PermissionDenied);
    let url = config("url").unwrap();
    assert_eq!(http::Request::new("PUT", &url).send("ü")?.text()?, "ü");
    let mut upload = http::Request::new("PUT", &url).header("X-In", "tea").timeout(HOUR).open()?;
    io::copy(&mut request::Body, &mut upload)?;
    let reply = upload.finish()?;
    assert_eq!((reply.status(), reply.header("x-out").as_deref()), (202, Some("tea")));
    assert!(reply.headers().iter().any(|(_, value)| value == "tea"));
    reply.text()
}

fn web() -> Result {
    assert_eq!([invocation::app(), invocation::function()], ["guest", "web"]);
    assert_eq!(invocation::trigger(), Trigger::Http);
    let target = [request::method().unwrap(), request::subpath(), request::query()];
    assert_eq!(target, ["PUT", "/items/a%20b", "q=%C3%BC"]);
    assert!(request::headers().iter().any(|(_, value)| value == "tea"));
    assert!(request::header("missing").is_none() && request::user().is_none());
    assert_eq!((config("empty").as_deref(), config("missing")), (Some(""), None));
    assert_eq!(secret("token")?, "geheim-ü");
    let before = monotonic();
    sleep(MOMENT * 1000);
    assert!(monotonic() > before && !invocation::remaining().is_zero());
    log(Severity::Information, "logged 🌍");

    let mut bytes = [0; 8];
    random(&mut bytes);
    let number = u64::from_le_bytes(bytes).to_string();
    response::start(201, &[("X-Out", &request::header("x-in").unwrap()), ("X-Random", &number)])?;
    response::write(request::bytes()?)?;
    Ok(response::Body.flush()?)
}

fn reject() -> Result<(), Box<dyn std::error::Error>> {
    Err(Error::bad_payload("no such product").into())
}

fn later() -> Result {
    Err(Error::retry_later(Duration::from_secs(7)))
}

// The text must also reach the error of a function that does not use `export!`.
#[no_mangle]
extern "C" fn boom() {
    seen(b"discarded", "panic").unwrap();
    panic!("the order has no customer")
}
