using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Entities.Keys;
using Waverless.Invocations;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Scripts.JavaScript;

public sealed class ValueIdentityTests(TypedValueTests.TypedNode node)
    : IClassFixture<TypedValueTests.TypedNode>
{
    private const string Thirds = "[0.33333333333333333331,0.33333333333333333332]";
    private const string Refused = "\"refused\"";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Thirds, "Decimal(o[1])", Refused)]
    [InlineData(Thirds, "Decimal.of([...o], 1)", Refused)]
    [InlineData(Thirds, "Decimal.of(o, 1)", "0.33333333333333333332")]
    [InlineData(Thirds, "o", Thirds)]
    [InlineData(Thirds, "o[1]", "0.3333333333333333")]
    [InlineData(Thirds, "o.reverse()", "[0.3333333333333333,0.3333333333333333]")]
    [InlineData("[0.33333333333333333331,-0.33333333333333333332]", "Decimal(-o[0])", Refused)]
    [InlineData(
        "[0.33333333333333333331,-0.333333333333333333310]",
        "Decimal(o[0]).plus(o[1])",
        "0"
    )]
    [InlineData("[0.3333333333333333,0.33333333333333333332]", "Decimal(o[0])", Refused)]
    [InlineData(
        "0.3333333333333333",
        "(await call('same', Decimal(1).div(3)), Decimal(o))",
        Refused
    )]
    [InlineData("[1,0.99999999999999999999]", "Decimal(o[1])", Refused)]
    [InlineData("[1,0.99999999999999999999]", "Decimal.of(o, 0)", "1")]
    [InlineData("[0.99999999999999999999]", "Decimal(o[0])", "1")]
    [InlineData("[0.99999999999999999999]", "o.fill(1)", "[1]")]
    public async Task An_amount_never_gets_the_digits_of_another(
        string input,
        string expression,
        string expected
    )
    {
        var function = await node.DeployAsync(
            $"try {{ return {expression}; }} catch (e) {{ return /Decimal.of/.test(e) && 'refused'; }}"
        );

        Assert.Equal(expected, await node.Host.CallAsync(function, input));
    }

    [Fact]
    public async Task The_longs_of_an_entity_are_bigints()
    {
        var function = await node.DeployAsync(
            """
            if ((await store.getBytes("bill_1")).includes(9)) return [];
            const all = await Promise.all([1, 2, 3].map((id) => store.get(`bill_${id}`)));
            return all.map((b) =>
              [b.owner, b.parent, b.payer.value, b.other.value].map((id) => id === o).join());
            """,
            "bills"
        );
        var store = node.Host.Services.GetRequiredKeyedService<IKvStore>("bills");
        var bill = new Bill(1, 5, 5, new(5), new(5));

        await store.SetAsync(
            "bill_1",
            JsonSerializer.SerializeToUtf8Bytes(bill, JsonSerializerOptions.Web),
            Ct
        );
        await store.BuildIndexesAsync<Bill>(Ct);
        await store.SaveAsync(bill with { Id = 2, Owner = 4 }, ct: Ct);
        await store.SaveAsync(bill with { Id = 2 }, ct: Ct);
        await store.ImportAsync(new[] { bill with { Id = 3 } }.ToAsyncEnumerable(), ct: Ct);

        Assert.Equal(
            Enumerable.Repeat("true,true,true,true", 3),
            await node.Host.Functions.CallAsync<string[]>(function, 5L, Ct)
        );
        Assert.Equal(bill.Payer, (await store.GetAsync(Bill.KeyOf(2), Ct))?.Payer);
        var entries = (await store.ScanAsync(KvRange.Prefix(IndexKeys.Prefix), ct: Ct)).Entries;
        foreach (var key in new[] { "bill_2", "bill_3" })
        {
            var stored = (await store.GetAsync(key, Ct))!.Value.Value;
            Assert.Equal(5, stored.Span.Count(ScriptMarks.BigInt));
            Assert.Single(entries, entry => entry.Value.Span.SequenceEqual(stored.Span));
        }
    }

    [Fact]
    public async Task A_retry_with_marks_matches_an_attempt_without_them()
    {
        var function = await node.DeployAsync("return 1;", "retried");
        var jobs = node.Host.Services.GetRequiredService<IJobs>();
        var store = node.Host.Services.GetRequiredKeyedService<IKvStore>("retried");
        var (card, once) = (
            new GrantValueTests.Card("Anna", "4111"),
            new JobOptions { IdempotencyKey = "a" }
        );
        var plain = JsonSerializer.SerializeToUtf8Bytes(card, JsonSerializerOptions.Web);

        var first = await jobs.EnqueueAsync(function, plain, once, Ct);
        await store.CommitAsync(new KvBatch { IdempotencyKey = "b" }.Set("id", "5"u8), Ct);
        var again = await store.CommitAsync(
            new KvBatch { IdempotencyKey = "b" }.SetJson("id", 5L),
            Ct
        );

        Assert.Equal(first, await jobs.EnqueueJsonAsync(function, card, once, Ct));
        Assert.True(again.IsCommitted, again.Reason);
    }

    [Theory]
    [InlineData("5", "5\t\r\t\t\r\r \t ", true)]
    [InlineData("[5]", "[5\t\r\t]\t\r ", true)]
    [InlineData("text", "text\t\r\t", false)]
    public void A_fingerprint_ignores_marks_only_in_json(string plain, string marked, bool isEqual)
    {
        var stored = PayloadFingerprint.Of(new(Encoding.UTF8.GetBytes(plain))).Exact;

        Assert.Equal(
            isEqual,
            PayloadFingerprint.Of(new(Encoding.UTF8.GetBytes(marked))).Matches(stored)
        );
    }
}

public readonly record struct PayerId(long Value);

[Entity("bill_{Id}")]
public sealed partial record Bill(
    long Id,
    [property: Index] long Owner,
    long? Parent,
    PayerId Payer,
    PayerId? Other
);
