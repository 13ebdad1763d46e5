using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Search;

/// <summary>A stored record of a bulk operation.</summary>
internal abstract record BulkRecord
{
    /// <summary>The tenant whose erasure deletes the record, in normal form. Null if there is none.</summary>
    public string? Owner { get; init; }
}

/// <param name="Operation">The progress. Items are processed from the highest number down.</param>
/// <param name="Parts">The apps of the items, in the order of the items' numbers.</param>
/// <param name="State">The state that workflows must still have. Null for any.</param>
/// <param name="HasStarted">Whether the operation was confirmed.</param>
internal sealed record BulkPlan(
    BulkOperation Operation,
    BulkPart[] Parts,
    WorkflowState? State = null,
    bool HasStarted = false
) : BulkRecord
{
    /// <summary>Whether jobs that have started are skipped.</summary>
    public bool IsForWaitingJobs { get; init; }

    [JsonIgnore]
    public long DeadlineMs =>
        (Operation.CreatedAt + BulkRecords.Retention).ToUnixTimeMilliseconds();

    [JsonIgnore]
    public string Key => Operation.Id[..JobId.KeyChars];
}

/// <summary>Consecutive items of one app, whose numbers are below <paramref name="End"/>.</summary>
internal sealed record BulkPart(string App, int First, int End);

/// <summary>A counted job or workflow, with its stored id.</summary>
internal sealed record BulkItem(string App, string Function, string Id) : BulkRecord
{
    public int Number { get; init; }

    /// <summary>Distinguishes the runs of a workflow's id.</summary>
    public long CreatedMs { get; init; }

    /// <summary>Identifies the counted failure: a job's dead letter, or the revision of a status.</summary>
    public string? Version { get; init; }

    /// <summary>Null until the item is processed.</summary>
    public BulkOutcome? Outcome { get; init; }

    [JsonIgnore]
    public FunctionAddress Address => new(App, Function);
}

internal sealed record BulkOutcome(bool IsChanged = false, string? Error = null)
{
    public static BulkOutcome Changed { get; } = new(IsChanged: true);

    public static BulkOutcome Skipped { get; } = new();
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    IgnoreReadOnlyProperties = true
)]
[JsonSerializable(typeof(BulkPlan))]
[JsonSerializable(typeof(BulkItem))]
internal sealed partial class BulkJson : JsonSerializerContext;

/// <summary>The records of bulk operations, which name revisions and are therefore not exported.</summary>
internal sealed class BulkKind() : RecordKind("bulk/", RecordExport.None, null)
{
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        owner.Is(
            record.Value.IsEmpty ? null
            : record.Key.Span.StartsWith(BulkRecords.PlanKey("")) ? BulkRecords.PlanOf(record).Owner
            : BulkRecords.ItemOf(record).Owner
        );
}

/// <summary>Stores plans and items in partition 0 of their apps, which every layout has.</summary>
internal sealed class BulkRecords(CommitPipeline commits)
{
    public static TimeSpan Retention => TimeSpan.FromDays(7);

    public static byte[] PlanKey(string key) => Encoding.UTF8.GetBytes($"bulk/plan/{key}");

    /// <summary>Returns the key of the empty record that is committed with a workflow's message.</summary>
    public static byte[] ReceiptKey(BulkPlan plan, int number) =>
        Encoding.UTF8.GetBytes($"bulk/sent/{plan.Key}/{number:x8}");

    /// <summary>Returns whether an action ends work, so that it can use the reserve of a full disk.</summary>
    public static bool FreesSpace(BulkPlan plan) =>
        plan.Operation.Action is BulkAction.Cancel or BulkAction.Terminate;

    public static BulkPlan PlanOf(KvEntry record) =>
        JsonSerializer.Deserialize(record.Value.Span, BulkJson.Default.BulkPlan)!;

    public static BulkItem ItemOf(KvEntry record) =>
        JsonSerializer.Deserialize(record.Value.Span, BulkJson.Default.BulkItem)!;

    public RecordReader ReaderOf(string app) => new(commits.Engine, HomeOf(app));

    public ValueTask<List<KvEntry>> ReadItemsAsync(
        BulkPlan plan,
        string app,
        int first,
        int end,
        CancellationToken ct
    ) =>
        ReaderOf(app)
            .ReadRangeAsync(
                new(new(ItemKey(plan, first)), new(ItemKey(plan, end)), int.MaxValue),
                ct
            );

    /// <summary>Stores a plan, unless the record that it replaces has changed.</summary>
    public ValueTask PutAsync(string app, BulkPlan plan, KvEntry[] replaced)
    {
        var commit = new Commit { MayUseReserve = FreesSpace(plan) };
        var value = JsonSerializer.SerializeToUtf8Bytes(plan, BulkJson.Default.BulkPlan);
        commit.PutUntil(PlanKey(plan.Key), value, plan.DeadlineMs, KeyArea.System);
        return CommitAsync(app, commit, replaced);
    }

    /// <summary>Stores items of one app, unless a record that they replace has changed.</summary>
    public ValueTask PutAsync(BulkPlan plan, BulkItem[] items, KvEntry[] replaced)
    {
        var commit = new Commit { MayUseReserve = FreesSpace(plan) };
        foreach (var item in items)
        {
            var value = JsonSerializer.SerializeToUtf8Bytes(item, BulkJson.Default.BulkItem);
            commit.PutUntil(ItemKey(plan, item.Number), value, plan.DeadlineMs, KeyArea.System);
        }

        return CommitAsync(items[0].App, commit, replaced);
    }

    private static byte[] ItemKey(BulkPlan plan, int number) =>
        Encoding.UTF8.GetBytes($"bulk/item/{plan.Key}/{number:x8}");

    private PartitionId HomeOf(string app) =>
        commits.Catalog.Apps.GetValueOrDefault(app)?.Partitions.IdOf(0) ?? new PartitionId(app, 0);

    private async ValueTask CommitAsync(string app, Commit commit, KvEntry[] replaced)
    {
        foreach (var entry in replaced)
        {
            commit.RequireRevision(entry.Key.Span, entry.Number, KeyArea.System);
        }

        var result = await commits.CommitQuietlyAsync(HomeOf(app), commit, CancellationToken.None);
        if (!result.IsCommitted && result.Status != CommitStatus.ConditionFailed)
        {
            throw new KvWriteException(result);
        }
    }
}
