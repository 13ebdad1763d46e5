using Waverless.Apps;

namespace Waverless.Splitting;

public sealed class StageRulesTests
{
    [Theory]
    [InlineData("a: {split: {size: 9MiB}}", "8MiB")]
    [InlineData("a: {split: {delimiter: x, record_size: 2B}}", "both a delimiter and a size")]
    [InlineData("a: {split: {delimiter: 12345678901234567}}", "1 to 16 bytes")]
    [InlineData("a: {split: {content_type: text/xml}}", "expected text/plain, text/csv")]
    [InlineData("a: {split: {content_type: 'text/csv; charset=x'}}", "unknown charset 'x'")]
    [InlineData("a: {split: {content_type: 'text/csv; headers=absent'}}", "does not apply")]
    [InlineData("a: {split: {content_type: text/csv, delimiter: x}}", "expected no delimiter")]
    [InlineData("a: {split: {content_type: text/plain, record_size: 2B}}", "no content type")]
    [InlineData("a: {split: {content_type: text/csv, separator: x}}", "expected a comma")]
    [InlineData("a: {split: {separator: ';'}}", "Only CSV has a separator")]
    [InlineData("a: {split: {content_encoding: zip}}", "expected gzip")]
    [InlineData("a: {split: {key: 'text_{*}'}}", "with one {}")]
    [InlineData("a: {split: {size: 2MiB}, limits: {body: 1MiB}}", "larger than its 'limits: body'")]
    [InlineData("a: {split: {}, http.get: {call: indirect}}", "Use POST or PUT")]
    [InlineData("a: {split: {}, rpc: }", "Remove that trigger")]
    [InlineData("a: {split: {}, kvs: {k: [trigger_by_write]}}", "name their pattern in 'split'")]
    [InlineData("a: {split: {}, kvs: {k: [set]}}", "'commit: immediate'")]
    [InlineData("a: {split: {}, on_poison: park}", "would not end")]
    [InlineData("a: {split: {}, batch: {events: 2}}", "do not apply to parts")]
    [InlineData("a: {split: {}, gather: {from: a}}", "Use two functions")]
    [InlineData("a: {gather: {}}", "has no 'from'")]
    [InlineData(
        "a: {rpc: }, b: {gather: {from: a}}",
        "'a' is not a function of this app with 'split'"
    )]
    [InlineData(
        "a: {gather: {from: b}}, b: {gather: {from: a}}",
        "does not begin at a function with 'split'"
    )]
    [InlineData(
        "a: {split: {}}, b: {gather: {from: a}}, c: {gather: {from: a}}",
        "both 'b' and 'c'"
    )]
    [InlineData("a: {split: {}}, b: {gather: {from: a, shares: 513}}", "512")]
    [InlineData("a: {split: {}}, b: {gather: {from: a, output: 'o_{}'}}", "one for the share")]
    [InlineData("a: {split: {}}, b: {gather: {from: a, combine: c}}", "its combiner 'c'")]
    [InlineData("a: {split: {}}, b: {gather: {from: a, combine: b}}", "'grouped: true'")]
    public void An_invalid_chain_is_rejected_with_its_reason(string functions, string reason)
    {
        var rejected = Assert.Throws<ManifestException>(() => Read($"fns: {{{functions}}}"));

        Assert.Contains(reason, rejected.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("fns: {a: {split: {}}, b: {rpc: }}", 64)]
    [InlineData("{partition: 1, fns: {a: {split: {}}}}", 1)]
    [InlineData("fns: {a: {split: {}}, b: {messages: }}", 1)]
    public void An_app_that_splits_has_many_partitions_unless_that_would_move_its_messages(
        string manifest,
        int partitions
    ) => Assert.Equal(partitions, Read(manifest).Partitions);

    [Theory]
    [InlineData("fns: {a: {split: {}}, a.run: {rpc: }}", "needs a function named 'a.run'")]
    [InlineData(
        "fns: {a: {split: {}}, b: {gather: {from: a, output: 'o_{}_{}'}}, "
            + "c: {kvs: {'o_{}_{}': {ops: [get], partition: 0}}}}",
        "partitions the same keys in another way"
    )]
    public void A_declaration_that_collides_with_a_chain_is_rejected(string manifest, string reason)
    {
        var rejected = Assert.Throws<AppRejectedException>(() =>
            new SplitExpansion(1).Expand(Read(manifest))
        );

        Assert.Contains(reason, rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stage_runs_two_parts_for_each_processor_unless_it_sets_its_concurrency()
    {
        var app = Read("fns: {a: {split: {}}, b: {gather: {from: a}, limits: {concurrency: 100}}}");

        var expanded = new SplitExpansion(processors: 3).Expand(app);

        Assert.Equal(
            [6, 100],
            expanded.Functions[..2].Select(function => function.Limits.Concurrency)
        );
    }

    private static AppManifest Read(string manifest) =>
        ManifestReader.Parse(manifest, "app.yaml", "app")[0];
}
