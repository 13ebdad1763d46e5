using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions for blobs.</summary>
internal static class BlobImports
{
    internal static long Open(ref ImportCall call)
    {
        call.Impact = FailureImpact.BlocksWrites;
        var handles = call.Handles.WithRoom();
        return GuestBlobs.Open(call.Guest, call.Bytes()) is { } reader
            ? handles.Add(reader)
            : ImportCall.Absent;
    }

    internal static long Seek(ref ImportCall call)
    {
        call.Handles.Get<GuestBlobReader>(call.I32(), "blob reader").Seek(call.I64());
        return 0;
    }

    internal static long Create(ref ImportCall call)
    {
        call.BeginWrite();
        var key = call.Bytes();
        var options = call.Options(Field.ContentType, Field.FileName);
        return call
            .Handles.WithRoom()
            .Add(
                GuestBlobs.Create(
                    call.Guest,
                    key,
                    options.Text(Field.ContentType),
                    options.Text(Field.FileName)
                )
            );
    }

    internal static long Set(ref ImportCall call)
    {
        var batch = call.Batch();
        var writer = call.Handles.Remove<GuestBlobWriter>(call.I32(), "blob writer");
        writer.Set(batch, call.Options(Field.LifetimeMs).Number(Field.LifetimeMs));
        return call.EndWrite();
    }
}
