using Npgsql;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Writes changed records to the checkpoint of a partition in several statements. A failure between
/// two statements does no harm, because the log still contains all changes.
/// </summary>
internal sealed class CheckpointWriter
{
    private const int RecordsMax = 1_000;
    private const int BytesMax = 1024 * 1024;

    private readonly List<byte[]> _keys = [];
    private readonly List<byte[]> _values = [];
    private readonly List<byte[]> _deleted = [];
    private readonly NpgsqlConnection _connection;
    private readonly LogHead _head;
    private readonly long _checkpoint;
    private int _bytes;

    private CheckpointWriter(NpgsqlConnection connection, LogHead head, long checkpoint)
    {
        (_connection, _head, _checkpoint) = (connection, head, checkpoint);
    }

    /// <summary>
    /// Starts a checkpoint. Returns null if the epoch of the partition has changed.
    /// </summary>
    public static async Task<CheckpointWriter?> BeginAsync(
        NpgsqlConnection connection,
        LogHead head,
        CancellationToken ct
    )
    {
        await using var begin = PostgresLog.Command(
            connection,
            LogStatements.BeginCheckpoint,
            head.Id,
            head.Epoch
        );
        return await begin.ExecuteScalarAsync(ct) is long checkpoint
            ? new CheckpointWriter(connection, head, checkpoint)
            : null;
    }

    public async Task AddAsync(MovedRecord change, CancellationToken ct)
    {
        if (!change.End.IsEmpty)
        {
            await RunAsync(
                LogStatements.DeleteRange,
                ct,
                change.Key.ToArray(),
                change.End.ToArray()
            );
            return;
        }

        if (change.Value is { } value)
        {
            _keys.Add(change.Key.ToArray());
            _values.Add(value.ToArray());
        }
        else
        {
            _deleted.Add(change.Key.ToArray());
        }

        _bytes += change.Bytes;
        if (_keys.Count + _deleted.Count >= RecordsMax || _bytes >= BytesMax)
        {
            await FlushAsync(ct);
        }
    }

    /// <summary>
    /// Completes the checkpoint. Returns false if the epoch of the partition has changed, or a later
    /// checkpoint has started.
    /// </summary>
    public async Task<bool> CompleteAsync(long revision, CancellationToken ct)
    {
        await FlushAsync(ct);
        await using var command = PostgresLog.Command(
            _connection,
            LogStatements.Complete,
            All([revision])
        );
        return await command.ExecuteScalarAsync(ct) is not null;
    }

    private async Task FlushAsync(CancellationToken ct)
    {
        if (_keys.Count > 0)
        {
            await RunAsync(LogStatements.PutRecords, ct, _keys.ToArray(), _values.ToArray());
        }

        if (_deleted.Count > 0)
        {
            await RunAsync(LogStatements.DeleteRecords, ct, [_deleted.ToArray()]);
        }

        _keys.Clear();
        _values.Clear();
        _deleted.Clear();
        _bytes = 0;
    }

    private Task<int> RunAsync(string sql, CancellationToken ct, params object[] parameters) =>
        PostgresLog.RunAsync(_connection, sql, ct, All(parameters));

    private object[] All(object[] parameters) =>
        [_head.Id, _head.Epoch, _checkpoint, .. parameters];
}
