using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using Waverless.Apps.Packaging;
using Waverless.Apps.Reading;

namespace Waverless.Apps;

/// <summary>Every key in <see cref="ManifestKeys"/> is read and included in the package hash.</summary>
public sealed class ManifestKeyTests
{
    /// <summary>
    /// Settings without a line in <see cref="ManifestText"/>, whose remarks give the reason. Do not
    /// add new keys.
    /// </summary>
    private static readonly string[] NotInText =
    [
        "App.quota",
        "App.scheduler",
        "Batch.",
        "HttpCall.answer",
        "HttpCall.respond_async",
        "Quota.",
        "Retry.",
        "RetryOn.",
        "RetryRule.",
        "Settings.batch",
        "Settings.history",
        "Settings.idempotent",
        "Settings.retry",
    ];

    /// <summary>
    /// A manifest for each key, with the part that contains the key between « and ».
    /// </summary>
    private static readonly Dictionary<string, string> Examples = new()
    {
        ["App.fns"] = "fns: {f: «, g: »}",
        ["App.default"] = "fns: {f: }«\ndefault: f»",
        ["App.shares"] = "fns: {f: }«\nshares: {b: {k: [get]}}»",
        ["App.partition"] = "fns: {f: }«\npartition: 2»",
        ["App.quota"] = "fns: {f: }«\nquota: {keys: 1}»",
        ["App.drain"] = "fns: {f: }«\ndrain: 5s»",
        ["App.snapshot"] = "fns: {f: }«\nsnapshot: true»",
        ["Snapshot.warm_up"] = "fns: {f: }\nsnapshot: {«warm_up: /»}",
        ["App.scheduler"] = "fns: {f: }«\nscheduler: random»",
        ["Http.http.get"] = "fns: {f: {«http.get: {call: indirect}»}}",
        ["Http.http.post"] = "fns: {f: {«http.post: {call: indirect}»}}",
        ["Http.http.put"] = "fns: {f: {«http.put: {call: indirect}»}}",
        ["Http.http.delete"] = "fns: {f: {«http.delete: {call: indirect}»}}",
        ["Http.http.patch"] = "fns: {f: {«http.patch: {call: indirect}»}}",
        ["Function.content_type"] = "fns: {f: {«content_type: text/html»}}",
        ["Function.rpc"] = "fns: {f: {«rpc: »}}",
        ["Function.messages"] = "fns: {f: {«messages: »}}",
        ["Function.sends"] = "fns: {f: {«sends: [b/g]»}}",
        ["Function.calls"] = "fns: {f: {«calls: [b/g]»}}",
        ["Function.dead_letters"] = "fns: {g: , f: {«dead_letters: [g]»}}",
        ["Function.former_names"] = "fns: {f: {«former_names: [g]»}}",
        ["Function.kvs"] = "fns: {f: {«kvs: {k: [get]}»}}",
        ["Function.condition"] = "fns: {f: {kvs: {k: [get]}«, condition: {kv_set: 0}»}}",
        ["Function.tenants"] = "fns: {f: {«tenants: across»}}",
        ["Function.tool"] = "fns: {f: {«tool: {}»}}",
        ["Tool.name"] = "fns: {f: {tool: {«name: g»}}}",
        ["Tool.description"] = "fns: {f: {tool: {«description: text»}}}",
        ["Tool.task"] = "fns: {f: {tool: {«task: optional»}}}",
        ["Function.timer"] = "fns: {f: {«timer: 1s»}}",
        ["Function.debounce"] =
            "fns: {f: {kvs: {k: [trigger_by_write]}«, debounce: {quiet: 0s, longest: 0s}»}}",
        ["Debounce.quiet"] =
            "fns: {f: {kvs: {k: [trigger_by_write]}, debounce: {quiet: 1«0»s, longest: 1m}}}",
        ["Debounce.longest"] =
            "fns: {f: {kvs: {k: [trigger_by_write]}, debounce: {quiet: 1s, longest: 1«0»m}}}",
        ["Function.split"] = "fns: {f: {«split: {}»}}",
        ["Split.size"] = "fns: {f: {split: {«size: 1KiB»}}}",
        ["Split.delimiter"] = "fns: {f: {split: {«delimiter: x»}}}",
        ["Split.record_size"] = "fns: {f: {split: {«record_size: 8B»}}}",
        ["Split.input_max"] = "fns: {f: {split: {«input_max: 1GiB»}}}",
        ["Split.key"] = "fns: {f: {split: {«key: 'k_{}'»}}}",
        ["Split.content_type"] = "fns: {f: {split: {«content_type: text/csv»}}}",
        ["Split.separator"] = "fns: {f: {split: {content_type: text/csv«, separator: ';'»}}}",
        ["Split.content_encoding"] = "fns: {f: {split: {«content_encoding: gzip»}}}",
        ["Split.durable_output"] = "fns: {f: {split: {«durable_output: true»}}}",
        ["Gather.durable_output"] =
            "fns: {f: {gather: {from: g«, durable_output: true»}}, g: {split: {}}}",
        ["Function.gather"] = "fns: {f: {«gather: {from: g}»}, g: {split: {}}}",
        ["Gather.from"] = "fns: {f: {gather: {from: g«g»}}, g: {split: {}}, gg: {split: {}}}",
        ["Gather.shares"] = "fns: {f: {gather: {from: g«, shares: 2»}}, g: {split: {}}}",
        ["Gather.grouped"] = "fns: {f: {gather: {from: g«, grouped: true»}}, g: {split: {}}}",
        ["Gather.combine"] = "fns: {f: {gather: {from: g«, combine: h»}}, g: {split: {}}, h: {}}",
        ["Gather.output"] = "fns: {f: {gather: {from: g«, output: 'o_{}_{}'»}}, g: {split: {}}}",
        ["Function.partition"] = "fns: {f: {«partition: {header: X}»}}",
        ["Settings.affinity"] = "fns: {f: {«affinity: {tags: [a]}»}}",
        ["Settings.limits"] = "fns: {f: {«limits: {queue: 1}»}}",
        ["Settings.instance"] = "fns: {f: {«instance: reuse»}}",
        ["Settings.idempotent"] = "fns: {f: {«idempotent: true»}}",
        ["Settings.commit"] = "fns: {f: {«commit: atomic»}}",
        ["Settings.isolation"] = "fns: {f: {«isolation: snapshot»}}",
        ["Settings.value"] = "fns: {f: {«value: at_event»}}",
        ["Settings.on_poison"] = "fns: {f: {«on_poison: park»}}",
        ["Settings.retry"] = "fns: {f: {«retry: {attempts: 2}»}}",
        ["Settings.batch"] = "fns: {f: {«batch: {events: 2}»}}",
        ["Settings.history"] = "fns: {f: {«history: off»}}",
        ["Settings.sensitive"] = "fns: {f: {«sensitive: [password]»}}",
        ["Settings.env"] = "fns: {f: {«env: {A: b}»}}",
        ["Settings.config"] = "fns: {f: {«config: {A: b}»}}",
        ["Settings.secrets"] = "fns: {f: {«secrets: [a]»}}",
        ["Settings.wasi"] = "fns: {f: {«wasi: {temp: 0B}»}}",
        ["Wasi.args"] = "fns: {f: {wasi: {args: [a«, a»]}}}",
        ["Wasi.clean_env"] = "fns: {f: {wasi: {«clean_env: true»}}}",
        ["Wasi.writable_files"] = "fns: {f: {wasi: {«writable_files: true»}}}",
        ["Wasi.temp"] = "fns: {f: {wasi: {«temp: 1MiB»}}}",
        ["Settings.http_out"] = "fns: {f: {«http_out: [a.b]»}}",
        ["Function.http.any"] = "fns: {f: {«http.any: {}»}}",
        ["HttpCall.paths"] = "fns: {f: {http.get: {call: indirect«, paths: true»}}}",
        ["HttpCall.stream"] = "fns: {f: {http.get: {call: indirect«, stream: true»}}}",
        ["HttpCall.call"] = "fns: {f: {«http.get: {call: direct}»}}",
        ["HttpCall.answer"] = "fns: {f: {http.get: {call: indirect«, answer: cgi»}}}",
        ["HttpCall.respond_async"] =
            "fns: {f: {http.get: {call: indirect«, respond_async: false»}}}",
        ["Condition.kv_set"] = "fns: {f: {kvs: {k: [get]}, condition: {«kv_set: 0»}}}",
        ["Condition.kv_new"] = "fns: {f: {kvs: {k: [get]}, condition: {«kv_new: 0»}}}",
        ["Condition.kv_all"] = "fns: {f: {kvs: {k: [get]}, condition: {«kv_all: [0]»}}}",
        ["Condition.count"] =
            "fns: {f: {kvs: {'k{}': [get]}, condition: {kv_all: [0]«, count: 2»}}}",
        ["Condition.count_key"] =
            "fns: {f: {kvs: {'k{}': [get], n: [get]}, condition: {kv_all: [0]«, count_key: 1»}}}",
        ["Condition.across_partitions"] =
            "fns: {f: {kvs: {k: [get]}, condition: {kv_all: [0]«, across_partitions: true»}}}",
        ["Function.every_node"] = "fns: {f: {kvs: {k: [trigger_by_write]}«, every_node: true»}}",
        ["Condition.kv_delete"] = "fns: {f: {kvs: {k: [get]}, condition: {«kv_delete: 0»}}}",
        ["Kv.ops"] = "fns: {f: {kvs: {«k: {ops: [get]}»}}}",
        ["Kv.partition"] = "fns: {f: {kvs: {'k_{}': {ops: [get]«, partition: 0»}}}}",
        ["Operations.get"] = "fns: {f: {kvs: {k: [«get»]}}}",
        ["Operations.set"] = "fns: {f: {kvs: {k: [«set»]}}}",
        ["Operations.delete"] = "fns: {f: {kvs: {k: [«delete»]}}}",
        ["Operations.read"] = "fns: {f: {kvs: {k: [«read»]}}}",
        ["Operations.write"] = "fns: {f: {kvs: {k: [«write»]}}}",
        ["TriggerOperations.trigger_by_write"] = "fns: {f: {kvs: {k: [«trigger_by_write»]}}}",
        ["TriggerOperations.trigger_by_new"] = "fns: {f: {kvs: {k: [«trigger_by_new»]}}}",
        ["TriggerOperation.condition"] =
            "fns: {g: , f: {kvs: {k: [{trigger_by_new: {«condition: g»}}]}}}",
        ["Affinity.tags"] = "fns: {f: {affinity: {«tags: [a]»}}}",
        ["Affinity.nodes"] = "fns: {f: {affinity: {«nodes: 2»}}}",
        ["Limits.memory"] = "fns: {f: {limits: {«memory: 1MiB»}}}",
        ["Limits.timeout"] = "fns: {f: {limits: {«timeout: 1s»}}}",
        ["Limits.concurrency"] = "fns: {f: {limits: {«concurrency: 1»}}}",
        ["Limits.queue"] = "fns: {f: {limits: {«queue: 1»}}}",
        ["Limits.backlog_per_key"] = "fns: {f: {limits: {«backlog_per_key: 1»}}}",
        ["Limits.body"] = "fns: {f: {limits: {«body: 1MiB»}}}",
        ["Quota.bytes"] = "fns: {f: }\nquota: {«bytes: 1MiB»}",
        ["Quota.keys"] = "fns: {f: }\nquota: {«keys: 1»}",
        ["Quota.output"] = "fns: {f: }\nquota: {«output: 1MiB»}",
        ["Timer.every"] = "fns: {f: {«timer: {every: 1s}»}}",
        ["Timer.cron"] = "fns: {f: {«timer: {cron: 0 3 * * *}»}}",
        ["Timer.dialect"] = "fns: {f: {timer: {cron: 0 0 3 ? * MON«, dialect: quartz»}}}",
        ["Timer.zone"] = "fns: {f: {timer: {cron: 0 3 * * *«, zone: Europe/Berlin»}}}",
        ["Timer.misfire"] = "fns: {f: {timer: {every: 1s«, misfire: skip»}}}",
        ["Timer.overlap"] = "fns: {f: {timer: {every: 1s«, overlap: true»}}}",
        ["RetryRule.attempts"] = "fns: {f: {retry: {«attempts: 2»}}}",
        ["RetryRule.first"] = "fns: {f: {retry: {«first: 1s»}}}",
        ["RetryRule.longest"] = "fns: {f: {retry: {«longest: 1s»}}}",
        ["RetryRule.jitter"] = "fns: {f: {retry: {«jitter: none»}}}",
        ["Retry.on"] = "fns: {f: {retry: {«on: {failed: never}»}}}",
        ["RetryOn.failed"] = "fns: {f: {retry: {on: {«failed: never»}}}}",
        ["RetryOn.trapped"] = "fns: {f: {retry: {on: {«trapped: never»}}}}",
        ["RetryOn.timed_out"] = "fns: {f: {retry: {on: {«timed_out: never»}}}}",
        ["RetryOn.conflict"] = "fns: {f: {retry: {on: {«conflict: never»}}}}",
        ["RetryOn.permission"] = "fns: {f: {retry: {on: {«permission: never»}}}}",
        ["RetryOn.too_large"] = "fns: {f: {retry: {on: {«too_large: never»}}}}",
        ["RetryOn.bad_payload"] = "fns: {f: {retry: {on: {«bad_payload: never»}}}}",
        ["App.named_limits"] = "fns: {f: }«\nnamed_limits: {a: {rate: 1}}»",
        ["Settings.limited_by"] = "fns: {f: {«limited_by: [a]»}}",
        ["NamedLimit.rate"] = "fns: {f: }\nnamed_limits: {a: {rate: 1«0»}}",
        ["LimitValues.rate"] = "fns: {f: }\nnamed_limits: {a: {per_key: {rate: 1«0»}}}",
        ["NamedLimit.period"] = "fns: {f: }\nnamed_limits: {a: {rate: 1«, period: 1m»}}",
        ["LimitValues.period"] =
            "fns: {f: }\nnamed_limits: {a: {per_key: {rate: 1«, period: 1m»}}}",
        ["NamedLimit.concurrency"] = "fns: {f: }\nnamed_limits: {a: {concurrency: 1«0»}}",
        ["LimitValues.concurrency"] =
            "fns: {f: }\nnamed_limits: {a: {per_key: {concurrency: 1«0»}}}",
        ["NamedLimit.per_key"] = "fns: {f: }\nnamed_limits: {a: {rate: 9«, per_key: {rate: 1}»}}",
        ["NamedLimit.circuit_breaker"] =
            "fns: {f: }\nnamed_limits: {a: {rate: 1«, circuit_breaker: {failures: 1, pause: 1s}»}}",
        ["CircuitBreaker.failures"] =
            "fns: {f: }\nnamed_limits: {a: {circuit_breaker: {failures: 1«0», pause: 1s}}}",
        ["CircuitBreaker.pause"] =
            "fns: {f: }\nnamed_limits: {a: {circuit_breaker: {failures: 1, pause: 1«0»s}}}",
        ["CircuitBreaker.per_key"] =
            "fns: {f: }\nnamed_limits: {a: {circuit_breaker: {failures: 1, pause: 1s«, per_key: true»}}}",
        ["Batch.events"] = "fns: {f: {«batch: {events: 2}»}}",
        ["Batch.within"] = "fns: {f: {batch: {events: 2«, within: 1s»}}}",
        ["PartitionHome.header"] = "fns: {f: {«partition: {header: X}»}}",
        ["PartitionHome.route"] = "fns: {f: {«partition: {route: 0}»}}",
    };

    public static TheoryData<string> Keys => [.. Examples.Keys];

    [Fact]
    public void Every_key_has_an_example() =>
        Assert.Equal(Declared().Order(), Examples.Keys.Order());

    [Theory]
    [MemberData(nameof(Keys))]
    public void Every_key_changes_the_manifest_and_its_text(string key)
    {
        var parts = Examples[key].Split('«', '»');
        var (with, without) = (Read(string.Concat(parts)), Read(parts[0] + parts[2]));

        Assert.NotEqual(Describe(without), Describe(with));
        Assert.Equal(
            NotInText.Any(omitted => key.StartsWith(omitted, StringComparison.Ordinal)),
            ManifestText.Describe(without) == ManifestText.Describe(with)
        );
    }

    [Theory]
    [InlineData("content_type: html", "is not a media type")]
    [InlineData("content_type: 'text/*'", "is not a media type")]
    [InlineData("content_type: text/html, http.get: {call: direct}", "has no effect")]
    [InlineData(
        "content_type: text/html, http.get: {call: indirect, answer: cgi}",
        "has no effect"
    )]
    public void A_media_type_that_cannot_be_sent_is_rejected(string keys, string reason)
    {
        var failure = Assert.ThrowsAny<Exception>(() => Read($"fns: {{f: {{{keys}}}}}"));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Returns the keys of the current format as <c>mapping.key</c>. Keys that a mapping takes over
    /// from another one are listed once.
    /// </summary>
    private static IEnumerable<string> Declared() =>
        from mapping in typeof(ManifestKeys).GetProperties()
        where !mapping.Name.EndsWith("V1", StringComparison.Ordinal)
        let shared = mapping.Name switch
        {
            nameof(ManifestKeys.App) => ManifestKeys.Settings,
            nameof(ManifestKeys.Function) => [.. ManifestKeys.Http, .. ManifestKeys.Settings],
            nameof(ManifestKeys.Retry) => ManifestKeys.RetryRule,
            _ => [],
        }
        from key in ((ImmutableArray<string>)mapping.GetValue(null)!).Except(shared)
        where key != "sync" // Has no effect in the original either.
        select $"{mapping.Name}.{key}";

    private static AppManifest Read(string yaml) =>
        ManifestReader.Parse(yaml, "app.yaml", "app").Single();

    /// <summary>Returns the values of all properties, without line numbers.</summary>
    private static string Describe(object? value) =>
        value switch
        {
            null => "null",
            string text => text,
            IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Describe))}]",
            ValueType or KeyPattern => $"{value}",
            _ => string.Join(
                ", ",
                from property in value
                    .GetType()
                    .GetProperties(
                        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic
                    )
                where property.Name is not ("Line" or "EqualityContract")
                select $"{property.Name}: {Describe(property.GetValue(value))}"
            ),
        };
}
