using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions for keys, batches and locks.</summary>
internal static class KeyImports
{
    private const long MustBePresent = -2;

    internal static long Get(ref ImportCall call)
    {
        call.Impact = FailureImpact.BlocksWrites;
        var meta = call.Address(2 * sizeof(long));
        var read = GuestKeys.Get(call.Guest, call.Bytes(), call.Result.Buffer);
        if (!meta.IsEmpty)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(meta, read.Number);
            BinaryPrimitives.WriteInt64LittleEndian(meta[sizeof(long)..], read.DeadlineMs);
        }

        return call.Return(read.Found);
    }

    internal static long GetMany(ref ImportCall call)
    {
        call.Impact = FailureImpact.BlocksWrites;
        List<KvKey> keys = [];
        var reader = new FieldReader(call.Bytes());
        while (reader.TryRead(Field.Key, out var key))
        {
            GuestKeys.Collect(keys, key);
        }

        foreach (var entry in GuestKeys.GetMany(call.Guest, keys))
        {
            WriteEntry(call.Result, entry);
        }

        return call.Return();
    }

    internal static long Scan(ref ImportCall call)
    {
        call.Impact = FailureImpact.BlocksWrites;
        var options = call.Options(
            Field.Prefix,
            Field.From,
            Field.To,
            Field.Limit,
            Field.Reverse,
            Field.Cursor,
            Field.KeysOnly
        );
        var scan = new GuestScan(
            options.Key(Field.Prefix),
            options.Key(Field.From),
            options.Key(Field.To),
            options.Number(Field.Limit),
            options.Flag(Field.Reverse),
            options.Key(Field.Cursor)
        )
        {
            IsKeysOnly = options.Flag(Field.KeysOnly),
        };
        var page = GuestKeys.Scan(call.Guest, scan);
        var result = call.Result;
        foreach (var entry in page.Entries)
        {
            WriteEntry(result, entry);
        }

        result.End(result.Begin(Field.Cursor), result.Bytes(page.Next?.Utf8));
        return call.Return();
    }

    internal static long Set(ref ImportCall call)
    {
        var batch = call.Batch();
        var key = call.Bytes();
        var value = call.Bytes();
        var options = call.Options(Field.LifetimeMs, Field.ExpiresAtMs);
        batch.Set(key, value, options.Number(Field.LifetimeMs), options.Number(Field.ExpiresAtMs));
        return call.EndWrite();
    }

    internal static long Delete(ref ImportCall call)
    {
        call.Batch().Delete(call.Bytes());
        return call.EndWrite();
    }

    internal static long OpenBatch(ref ImportCall call) =>
        call.Handles.WithRoom().Add(new GuestBatch(call.Guest));

    internal static long Require(ref ImportCall call)
    {
        var batch = call.Batch(isOptional: false);
        var key = call.Bytes();
        var revision = GuestArguments.InRange(call.I64(), MustBePresent, long.MaxValue, "revision");
        if (revision < 0)
        {
            batch.RequirePresence(key, revision == MustBePresent);
        }
        else
        {
            batch.RequireRevision(key, (ulong)revision);
        }

        return 0;
    }

    internal static long Commit(ref ImportCall call)
    {
        var outcome = call.Address(sizeof(long));
        call.BeginWrite();
        var result = call.Handles.Remove<GuestBatch>(call.I32(), "batch").Commit();
        if (!outcome.IsEmpty)
        {
            BinaryPrimitives.WriteInt64LittleEndian(
                outcome,
                result.IsCommitted ? (long)result.Revision.Number : result.FailedCondition
            );
        }

        // The guest has asked for the condition, so it need not handle this outcome.
        call.Impact = FailureImpact.None;
        return result.IsCommitted ? 0 : call.Fail(GuestBatch.ConditionFailed(result));
    }

    internal static long Lock(ref ImportCall call)
    {
        call.BeginWrite();
        var key = call.Bytes();
        var isShared = GuestArguments.InRange(call.I32(), 0, 1, "mode") == 1;
        return call.Handles.WithRoom().Add(GuestLock.Acquire(call.Guest, key, isShared));
    }

    private static void WriteEntry(ImportResult result, KvEntry? found)
    {
        var start = result.Begin(Field.Entry);
        if (found is { } entry)
        {
            result.End(result.Begin(Field.Key), result.Bytes(entry.Key.Utf8));
            result.End(result.Begin(Field.Value), result.Bytes(entry.Value));
            result.End(result.Begin(Field.Revision), result.Number((long)entry.Number));
            result.End(
                result.Begin(Field.ExpiresAtMs),
                entry.DeadlineMs != 0 && result.Number(entry.DeadlineMs)
            );
        }

        result.End(start);
    }
}
