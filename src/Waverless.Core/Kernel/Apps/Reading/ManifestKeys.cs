using System.Collections.Immutable;

namespace Waverless.Apps.Reading;

/// <summary>
/// All keys that a manifest may contain. The published JSON Schema must contain the same keys.
/// </summary>
internal static class ManifestKeys
{
    /// <summary>
    /// Settings of a function that can also be set on the app, as defaults for all its functions.
    /// </summary>
    public static ImmutableArray<string> Settings { get; } =
    [
        "affinity",
        "limits",
        "limited_by",
        "instance",
        "idempotent",
        "commit",
        "isolation",
        "value",
        "on_poison",
        "retry",
        "batch",
        "history",
        "sensitive",
        "env",
        "config",
        "secrets",
        "http_out",
        "wasi",
    ];

    public static ImmutableArray<string> App { get; } =
    [
        "fns",
        "default",
        "shares",
        "partition",
        "quota",
        "scheduler",
        "named_limits",
        "snapshot",
        "drain",
        .. Settings,
    ];

    public static ImmutableArray<string> Http { get; } =
    ["http.get", "http.post", "http.put", "http.delete", "http.patch"];

    public static ImmutableArray<string> Function { get; } =
    [
        .. Http,
        "http.any",
        "content_type",
        "rpc",
        "messages",
        "sends",
        "calls",
        "dead_letters",
        "former_names",
        "kvs",
        "condition",
        "every_node",
        "timer",
        "debounce",
        "split",
        "gather",
        "partition",
        "tenants",
        "tool",
        "sync",
        .. Settings,
    ];

    /// <summary>
    /// Keys of a function in the older manifest format, which lists the function's events and arguments.
    /// </summary>
    public static ImmutableArray<string> FunctionV1 { get; } =
    ["event", "args", "kvs", "partition", .. Settings];

    public static ImmutableArray<string> EventV1 { get; } = ["http_app", "http_fn", "kv_set"];

    public static ImmutableArray<string> ArgumentV1 { get; } = ["http_text", "kv_key"];

    public static ImmutableArray<string> HttpCall { get; } =
    ["call", "answer", "respond_async", "paths", "stream"];

    public static ImmutableArray<string> Condition { get; } =
    ["kv_set", "kv_new", "kv_delete", "kv_all", "count", "count_key", "across_partitions"];

    public static ImmutableArray<string> Kv { get; } = ["ops", "partition"];

    public static ImmutableArray<string> Operations { get; } =
    ["get", "set", "delete", "read", "write"];

    public static ImmutableArray<string> TriggerOperations { get; } =
    ["trigger_by_write", "trigger_by_new"];

    public static ImmutableArray<string> TriggerOperation { get; } = ["condition"];

    public static ImmutableArray<string> Affinity { get; } = ["tags", "nodes"];

    public static ImmutableArray<string> Limits { get; } =
    ["memory", "timeout", "concurrency", "queue", "body", "backlog_per_key"];

    public static ImmutableArray<string> LimitValues { get; } = ["rate", "period", "concurrency"];

    public static ImmutableArray<string> NamedLimit { get; } =
    [.. LimitValues, "per_key", "circuit_breaker"];

    public static ImmutableArray<string> CircuitBreaker { get; } = ["failures", "pause", "per_key"];

    public static ImmutableArray<string> Wasi { get; } =
    ["args", "clean_env", "temp", "writable_files"];

    public static ImmutableArray<string> Snapshot { get; } = ["warm_up"];

    public static ImmutableArray<string> Quota { get; } = ["bytes", "keys", "output"];

    public static ImmutableArray<string> Timer { get; } =
    ["every", "cron", "dialect", "zone", "misfire", "overlap"];

    public static ImmutableArray<string> RetryRule { get; } =
    ["attempts", "first", "longest", "jitter"];

    public static ImmutableArray<string> Retry { get; } = [.. RetryRule, "on"];

    /// <summary>Error classes for which a function can declare its own retry rule.</summary>
    public static ImmutableArray<string> RetryOn { get; } =
    ["failed", "trapped", "timed_out", "conflict", "permission", "too_large", "bad_payload"];

    public static ImmutableArray<string> Batch { get; } = ["events", "within"];

    public static ImmutableArray<string> Debounce { get; } = ["quiet", "longest"];

    public static ImmutableArray<string> Split { get; } =
    [
        "size",
        "delimiter",
        "record_size",
        "input_max",
        "key",
        "content_type",
        "separator",
        "content_encoding",
        "durable_output",
    ];

    public static ImmutableArray<string> Gather { get; } =
    ["from", "shares", "output", "grouped", "combine", "durable_output"];

    public static ImmutableArray<string> Tool { get; } = ["name", "description", "task"];

    public static ImmutableArray<string> PartitionHome { get; } = ["header", "route"];
}
