using System.Text;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Statements whose connection was lost, and which the database runs later than their successors.
/// </summary>
public sealed class LateStatementTests
{
    private static readonly PartitionId P = new("shop", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_checkpoint_does_not_replace_the_records_of_a_later_one()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        var late = await CheckpointWriter.BeginAsync(place.Connections.Checkpoints, head);
        var later = await CheckpointWriter.BeginAsync(place.Connections.Checkpoints, head);
        await later!.AddAsync(Record("tea", "new"));
        Assert.True(await later.CompleteAsync(2));
        await late!.AddAsync(Record("tea", "old"));
        Assert.False(await late.CompleteAsync(1));

        var reader = new Reader();
        await log.ReadAsync(head, reader, Ct);
        Assert.Equal(["tea: new"], reader.Records);
    }

    [Fact]
    public async Task An_entry_without_an_answer_may_be_stored_although_the_owner_has_changed()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        await log.ReadAsync(head, new Reader(), Ct);
        var entry = new LogEntry(head, 0, 1, "entry"u8.ToArray());
        Assert.Equal(LogOutcome.NotOwner, await place.Resolver.ResolveAsync(entry));
        entry.MayBeStored = true;
        Assert.Equal(LogOutcome.Unknown, await place.Resolver.ResolveAsync(entry));
    }

    private static async Task<(PostgresLog Log, LogHead Head)> OpenAsync(PostgresPlace place)
    {
        var log = await place.OpenLogAsync();
        var head = await log.OpenAsync(P, new LogStart(1, 0, default), Ct);
        return (log, await log.ReadAsync(head, new Reader(), Ct));
    }

    private static MovedRecord Record(string key, string value) =>
        new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    private sealed class Reader : ILogReader
    {
        public List<string> Records { get; } = [];

        public void AddRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
            Records.Add($"{Encoding.UTF8.GetString(key)}: {Encoding.UTF8.GetString(value)}");

        public void AddEntry(ReadOnlySpan<byte> records) { }
    }
}
