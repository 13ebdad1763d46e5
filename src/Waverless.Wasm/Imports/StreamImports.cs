using Waverless.Wasm.Http;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions for the input, the response and other streams.</summary>
internal static class StreamImports
{
    internal static long Read(ref ImportCall call)
    {
        var handle = call.I32();
        var into = call.Bytes();
        GuestArguments.InRange(into.Length, 1, int.MaxValue, "capacity");
        if (handle == ImportHandles.Input)
        {
            return GuestInput.Of(call.Guest).Read(into);
        }

        // A loop that stops at any result below 1 would take a part of the stream for the whole.
        call.Impact = FailureImpact.BlocksSuccess;
        if (call.Handles.Find(handle) is ImportRequest request)
        {
            return request.Read(into);
        }

        var part = call
            .Handles.Get<GuestBlobReader>(handle, "stream for reading")
            .Read(into.Length);
        part.Span.CopyTo(into);
        return part.Length;
    }

    internal static long Write(ref ImportCall call)
    {
        var handle = call.I32();
        if (handle == ImportHandles.Response)
        {
            GuestResponse.Of(call.Guest).Write(call.Bytes());
        }
        else if (call.Handles.Find(handle) is ImportRequest request)
        {
            request.Write(call.Bytes());
        }
        else
        {
            call.BeginWrite();
            call.Handles.Get<GuestBlobWriter>(handle, "stream for writing").Write(call.Bytes());
        }

        return 0;
    }

    internal static long StartResponse(ref ImportCall call)
    {
        call.Impact = FailureImpact.BlocksSuccess;
        var status = (int)GuestArguments.InRange(call.I32(), 200, 599, "status");
        var headers = FieldReader.ReadPairs(call.Bytes());
        var response = GuestResponse.Of(call.Guest);
        if (response.SetStatus(status) != HeadChange.Done)
        {
            throw PlatformException.InvalidState(
                "The head of the response has been sent. Call response_start before writing the body."
            );
        }

        foreach (var (name, value) in headers)
        {
            var change = response.AddHeader(name, value);
            if (change != HeadChange.Done)
            {
                throw Refuse(name, change);
            }
        }

        return 0;
    }

    internal static long Flush(ref ImportCall call)
    {
        GuestResponse.Of(call.Guest).Flush();
        return 0;
    }

    internal static long Close(ref ImportCall call)
    {
        var resource = call.Handles.Remove<object>(call.I32(), "batch, lock, blob or request");
        (resource as GuestLock)?.Release(call.Guest);
        (resource as GuestBatch)?.Discard();
        (resource as GuestBlobWriter)?.Discard();
        (resource as IDisposable)?.Dispose();
        return 0;
    }

    private static PlatformException Refuse(string header, HeadChange change) =>
        change switch
        {
            HeadChange.TooLarge => PlatformException.TooLarge(
                $"The headers of the response exceed {GuestResponseHead.BytesMax} bytes."
            ),
            HeadChange.Forbidden => PlatformException.InvalidArgument(
                $"Only the node sets the header '{header}'. Omit it."
            ),
            _ => PlatformException.InvalidArgument(
                $"The header '{header}' has an invalid name or value; expected printable ASCII."
            ),
        };
}
