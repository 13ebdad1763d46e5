using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>future-trailers</c>. Polling it discards the rest of the body.</summary>
internal sealed class FutureTrailers(IncomingBody body) : IPollSource, IDisposable
{
    // An endless body must not keep the guest's other pollables from being examined.
    private const int ReadsPerPoll = 64;

    private bool _hasEnded;
    private bool _isTaken;

    public Task WhenReadyAsync(GuestContext guest) =>
        _hasEnded ? Task.CompletedTask : body.Readable;

    public bool IsReady(GuestContext guest)
    {
        var buffer = IoState.Of(guest).GetBuffer(InputStream.ReadBytesMax);
        for (
            var reads = 0;
            reads < ReadsPerPoll && !_hasEnded && body.Readable.IsCompleted;
            reads++
        )
        {
            _hasEnded = body.Read(guest, buffer.Span) == IncomingBody.End;
        }

        return _hasEnded;
    }

    public void Dispose()
    {
        _hasEnded = true;
        body.Dispose();
    }

    internal static void Declare(WitInterface wit) =>
        wit.Resource<FutureTrailers>("future-trailers")
            .Method("subscribe", "() -> pollable", (_, self, _) => Pollable.For(self))
            .Method(
                "get",
                "() -> option<result<result<option<fields>, error-code>>>",
                (guest, self, _) =>
                    self.IsReady(guest) ? WitValue.Some(self.Take(guest)) : WitValue.None
            );

    private WitValue Take(GuestContext guest)
    {
        if (_isTaken)
        {
            return WitValue.Error();
        }

        _isTaken = true;
        return WitValue.Ok(body.GetOutcome(guest));
    }
}
