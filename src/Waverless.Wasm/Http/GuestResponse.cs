using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>The response of a guest, for every trigger. Only the guest's thread may use it.</summary>
internal sealed class GuestResponse : IGuestState
{
    private readonly GuestResponseHead _head = new();
    private GuestContext? _guest;
    private bool _isHeadFinal;

    internal static GuestResponse Of(GuestContext guest)
    {
        var response = guest.States.Get<GuestResponse>();
        response._guest = guest;
        return response;
    }

    /// <summary>Returns the result of a guest that has ended without a failure. Does not throw.</summary>
    internal static InvocationResult Complete(GuestContext guest)
    {
        var head = guest.States.Find<GuestResponse>()?._head;
        return InvocationResult.Completed(guest.Output.TakeResult(), head?.ContentType) with
        {
            Head = head?.Build(null),
        };
    }

    /// <summary>Called before a guest sleeps or blocks in a poll. Sends what it has written.</summary>
    internal static void BeforeWait(GuestContext guest) =>
        guest.States.Find<GuestResponse>()?._guest!.ThrowIfInterrupted();

    internal HeadChange SetStatus(int status) =>
        _isHeadFinal ? HeadChange.TooLate : _head.SetStatus(status);

    /// <summary>Adds a header. <c>Content-Type</c> and <c>Content-Length</c> replace earlier values.</summary>
    internal HeadChange AddHeader(string name, string value) =>
        _isHeadFinal ? HeadChange.TooLate : _head.Add(name, value);

    /// <summary>Marks the head as final, so that it can be sent before the body.</summary>
    internal void EndHead() => _isHeadFinal = true;

    /// <summary>Appends to the body. Blocks while the client of a streamed response is behind.</summary>
    internal void Write(ReadOnlySpan<byte> part) => _guest!.Output.AppendResult(part);

    /// <summary>Sends the head and the body so far, if the caller can receive parts.</summary>
    internal void Flush() => EndHead();

    /// <summary>Marks the body as complete, so that later waits do not send a held response.</summary>
    internal void EndBody() => EndHead();

    public void Clear()
    {
        _head.Clear();
        (_guest, _isHeadFinal) = (null, false);
    }
}
