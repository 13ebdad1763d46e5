using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Events;
using Waverless.Exports;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>Writes the lines of docs/internals/export-format.md.</summary>
internal sealed class Exporter : IDisposable
{
    private const int FlushBytes = 256 * 1024;

    /// <summary>Another node closes a snapshot that is not read for a minute.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    private readonly ScopeStore _store;
    private readonly Stream _destination;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Utf8JsonWriter _json;
    private readonly ExportSnapshots _snapshots;

    private readonly Dictionary<RecordKind, IExportCheck?> _checks = [];
    private readonly HashSet<(string App, string Area)> _indexes = [];
    private long _workLines;
    private long _touched = TimeProvider.System.GetTimestamp();

    private Exporter(ScopeStore store, Stream destination) =>
        (_store, _snapshots, _destination, _json) = (
            store,
            new(store),
            destination,
            new(_buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping })
        );

    public static async Task<DataProgress> RunAsync(ScopeStore store, Stream destination)
    {
        ArgumentNullException.ThrowIfNull(destination);
        await store.OpenAsync();
        if (
            store.Node.Parts.Outbox is { } outbox
            && !await outbox.TryDeliverAsync(
                one => store.Owns(one) || one.App == store.Scope.App,
                store.Token
            )
        )
        {
            store.MissingWork = "A message in the PostgreSQL outbox could not be delivered.";
        }

        using var exporter = new Exporter(store, destination);
        await exporter.OpenAsync();
        await exporter.WriteAsync();
        return store.Report();
    }

    public void Dispose()
    {
        _snapshots.Dispose();
        _json.Dispose();
    }

    /// <summary>Returns whether a value is JSON that a reader of the line gets byte for byte.</summary>
    private static bool IsInline(ReadOnlySpan<byte> value)
    {
        if (
            value is not [(byte)'{' or (byte)'[', .., (byte)'}' or (byte)']']
            || value.ContainsAny("\r\n"u8)
        )
        {
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(value);
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private async Task OpenAsync()
    {
        var (lockouts, scope) = (_store.Node.Commits.Lockouts, _store.Scope);
        var version = lockouts.Version;
        if (!await _snapshots.OpenAsync())
        {
            _store.MissingWork = "Messages or calls kept passing between the partitions.";
        }

        if (_snapshots.Open.Count == 0 && scope.Tenant is null)
        {
            throw new KeyNotFoundException($"There is no {scope}.");
        }

        if (
            (
                lockouts.Active.FirstOrDefault(one => one.Scope.Overlaps(scope))?.Reason
                ?? lockouts.FindRefusal(scope.App, scope.Tenant, version)
            ) is
            { } reason
        )
        {
            throw ScopeStore.Unavailable(reason);
        }
    }

    private async Task WriteAsync()
    {
        Begin("waverless", _store.Scope.App);
        _json.WriteNumber("version", 1);
        WriteText(
            "tenant",
            _store.Scope.Tenant is { } tenant ? PartitionKeyText.Display(tenant) : null
        );
        _json.WriteString("created", _store.Node.Parts.Time.GetUtcNow().UtcDateTime);
        _json.WriteStartArray("stores");
        foreach (
            var name in _snapshots
                .Open.Select(one => one.Id.App)
                .Except(_store.Node.Catalog.Current.Apps.Keys)
        )
        {
            _json.WriteStringValue(name);
        }

        _json.WriteEndArray();
        await EndAsync();
        for (; _snapshots.Open.TryPeek(out var snapshot); _snapshots.Open.Dequeue().Dispose())
        {
            var app = await _store.FindAppAsync(snapshot.Id.App);
            await foreach (var entry in snapshot.KeysAsync().Concat(snapshot.ExpiredKeysAsync()))
            {
                await WriteKeyAsync(snapshot, app, entry);
            }

            await foreach (var entry in snapshot.RecordsAsync().Concat(snapshot.UnclaimedAsync()))
            {
                await WriteRecordAsync(snapshot.Id, entry);
            }

            var calls = await snapshot.ReadCallsAsync();
            await foreach (
                var found in snapshot
                    .EventsAsync()
                    .Where(one => !_snapshots.IsDuplicate(snapshot.Id, one))
            )
            {
                var ((stored, target), prefix) = (found, (KvKey)found.Calls);
                var recorded = calls.ContainsKey(found.Calls)
                    ? await snapshot
                        .ScanAsync(KvRange.Prefix(prefix))
                        .Select(call =>
                            call with
                            {
                                Key = new(call.Key.Utf8[prefix.Span.Length..]),
                            }
                        )
                        .ToListAsync()
                    : [];

                // An event of an outbox follows all events that have arrived.
                var order =
                    stored.State == EventState.Outbox
                        ? (ulong.MaxValue, 0)
                        : (stored.Position.Revision, stored.Position.Ordinal);
                await WriteWorkAsync(
                    new(target, order, stored.Record with { Source = stored.Id }, recorded)
                    {
                        IsKeyCurrent = await snapshot.IsKeyCurrentAsync(stored),
                    }
                );
                await WritePayloadAsync(snapshot, stored);
            }

            if (
                _store is { Scope.Tenant: null, MissingWork: null }
                && await _snapshots.FindUndeliveredAsync(snapshot.Id, snapshot.Reader.Number)
                    is { Target: var to }
            )
            {
                _store.MissingWork =
                    $"A message to '{to.Partition.App}/{to.Function}' could not be delivered.";
            }

            await FlushAsync();
        }

        foreach (var check in _checks.Values)
        {
            _store.MissingWork = check?.MissingWork ?? _store.MissingWork;
        }

        if (_store.MissingWork is { } reason)
        {
            Begin("work", null);
            _json.WriteString("missing", reason);
            await EndAsync();
        }

        Begin("end", null);
        _json.WriteNumber("work", _workLines);
        await EndAsync();
        await FlushAsync();
        await _destination.FlushAsync(_store.Token);
    }

    private async ValueTask WriteKeyAsync(ScopeSnapshot snapshot, StoredApp app, KvEntry entry)
    {
        var local = new KvKey(
            entry.Key.Utf8[(app.Rules is null ? 0 : TenantKeys.PrefixLength(entry.Key.Span))..]
        );
        if (DerivedKeys.Contains(local.Span))
        {
            await WriteIndexAsync(app.Name, local, entry.Value);
            return;
        }

        var (key, blob) = (
            _store.Scope.Tenant is null ? entry.Key : local,
            BlobDescriptor.Decode(entry.Value.Span)
        );
        _store.CountKey(entry.Value);
        Begin(blob is null ? "key" : "blob", app.Name);
        WriteBytes("key", "keyBase64", key.Span);
        if (entry.DeadlineMs != 0)
        {
            _json.WriteString(
                "expires",
                DateTimeOffset
                    .FromUnixTimeMilliseconds(
                        Math.Min(entry.DeadlineMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
                    )
                    .UtcDateTime
            );
        }

        if (blob is not null)
        {
            await WriteBlobAsync(snapshot, key, blob.Value);
            return;
        }

        if (Utf8.IsValid(entry.Value.Span) && IsInline(entry.Value.Span))
        {
            _json.WritePropertyName("json");
            _json.WriteRawValue(entry.Value.Span, skipInputValidation: true);
        }
        else
        {
            WriteBytes("text", "base64", entry.Value.Span);
        }

        await EndAsync();
    }

    private ValueTask WriteIndexAsync(string app, KvKey key, ReadOnlyMemory<byte> state)
    {
        if (
            !DerivedKeys.IsPerPartition(key.Span)
            || key.ToString() is var text
                && !text.EndsWith(IndexKeys.State, StringComparison.Ordinal)
            || !new IndexState(
                0,
                Encoding
                    .UTF8.GetString(state.Span)
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            ).Indexes.Any()
            || !_indexes.Add((app, text))
        )
        {
            return default;
        }

        Begin("index", app);
        _json.WriteString("entities", text[IndexKeys.Prefix.Length..^(IndexKeys.State.Length + 1)]);
        return EndAsync();
    }

    private async Task WriteBlobAsync(ScopeSnapshot snapshot, KvKey key, BlobDescriptor blob)
    {
        var headers = await BlobHeaders.ReadAsync(snapshot.Reader, blob, _store.Token);
        _json.WriteNumber("length", blob.Length);
        WriteText("contentType", headers.ContentType);
        WriteText("fileName", headers.FileName);
        await EndAsync();
        await WriteChunksAsync(snapshot, key, blob, isWork: false);
    }

    /// <summary>Writes the chunks that follow an event with a large payload.</summary>
    private async ValueTask WritePayloadAsync(ScopeSnapshot snapshot, PendingEvent stored)
    {
        if (stored.Record.Stored is not { } reference)
        {
            return;
        }

        var value = new ArrayBufferWriter<byte>();
        await snapshot.Reader.GetAsync(reference.Key, KeyArea.System, value, _store.Token);
        var blob =
            BlobDescriptor.Decode(value.WrittenSpan)
            ?? throw new StorageException(
                StorageError.Corrupted,
                $"{PayloadStore.Missing(reference)} Drop the event {stored.Id}."
            );
        await WriteChunksAsync(snapshot, reference.Key, blob, isWork: true);
    }

    private async Task WriteChunksAsync(
        ScopeSnapshot snapshot,
        KvKey key,
        BlobDescriptor blob,
        bool isWork
    )
    {
        var missing = blob.Length;
        await foreach (
            var chunk in snapshot.ScanAsync(
                BlobKeys.Chunks(blob.Id.Span) with
                {
                    To = new(BlobKeys.Headers(blob.Id.Span)),

                    // Another node would read more chunks than fit into its reply.
                    Limit = 3,
                }
            )
        )
        {
            missing -= chunk.Value.Length;
            Begin(isWork ? "work" : "chunk", null);
            WriteText("kind", isWork ? "chunk" : null);
            _json.WriteBase64String("base64", chunk.Value.Span);
            await EndAsync();
        }

        if (missing != 0)
        {
            throw new StorageException(
                StorageError.Corrupted,
                $"The blob '{key}' in {snapshot.Id} lacks {missing} bytes. Write or delete the key."
            );
        }
    }

    private ValueTask WriteRecordAsync(PartitionId partition, KvEntry record)
    {
        if (_store.Plugins.KindOf(record.Key.Span) is not { Export: not RecordExport.None } kind)
        {
            return default;
        }

        if (!_checks.TryGetValue(kind, out var check))
        {
            check = _checks[kind] = kind.CreateExportCheck(_store.Scope);
        }

        check?.Add(record);
        return WriteWorkAsync(
            new(new(partition, "", 0, 0, 0), (record.Number, -1), null, [record])
        );
    }

    private async ValueTask WriteWorkAsync(WorkItem item)
    {
        var app = await _store.FindAppAsync(item.Target.Partition.App);
        _store.CountRecord();
        _workLines++;
        Begin("work", app.Name);
        _json.WriteString("kind", item.KindName);
        _json.WriteString("layout", app.Signature);
        _json.WriteBase64String("base64", item.Encode());
        await EndAsync();
    }

    private void WriteBytes(string asText, string asBase64, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes) && !bytes.Contains((byte)0))
        {
            _json.WriteString(asText, bytes);
        }
        else
        {
            _json.WriteBase64String(asBase64, bytes);
        }
    }

    private void WriteText(string name, string? text)
    {
        if (text is not null)
        {
            _json.WriteString(name, text);
        }
    }

    private void Begin(string type, string? app)
    {
        _json.Reset();
        _json.WriteStartObject();
        _json.WriteString("type", type);
        WriteText("app", app);
    }

    private ValueTask EndAsync()
    {
        _json.WriteEndObject();
        _json.Flush();
        _buffer.Write("\n"u8);
        return _buffer.WrittenCount >= FlushBytes ? FlushAsync() : default;
    }

    private async ValueTask FlushAsync()
    {
        await _destination.WriteAsync(_buffer.WrittenMemory, _store.Token);
        _buffer.ResetWrittenCount();
        _store.Report();
        if (TimeProvider.System.GetElapsedTime(_touched) > KeepAliveInterval)
        {
            _touched = TimeProvider.System.GetTimestamp();
            foreach (var snapshot in _snapshots.Open)
            {
                await snapshot.Reader.ScanAsync(
                    KvRange.Prefix("layout/", 1),
                    KeyArea.System,
                    _store.Token
                );
            }
        }
    }
}
