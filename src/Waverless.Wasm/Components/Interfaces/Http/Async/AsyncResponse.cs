using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>response</c>.</summary>
internal sealed class AsyncResponse(HttpFields headers, int status, MessageContent content)
    : AsyncMessage
{
    private readonly OutgoingResponse _head = new(headers, status) { IsAsync = true };
    private MessageContent? _content = content;

    public override void Dispose()
    {
        _head.Dispose();
        _content?.Dispose();
    }

    internal static void Declare(WitInterface wit, WitInterface former)
    {
        var setStatus = former.CallOf("[method]outgoing-response.set-status-code");
        DeclareParts(wit.Resource<AsyncResponse>("response"))
            .Static(
                "new",
                "(fields, option<stream<u8>>, trailers) -> tuple<response, outcome>",
                Create
            )
            .Method("get-status-code", "() -> u16", (_, self, _) => self._head.Status)
            .Method(
                "set-status-code",
                "(u16) -> result",
                (guest, self, arguments) =>
                    setStatus(guest, [WitValue.Own(self._head), arguments[0]])
            );
    }

    internal override OutgoingResponse GetHead(GuestContext guest) => _head;

    internal override MessageContent TakeContent(GuestContext guest)
    {
        var taken = _content!;
        _content = null;
        return taken;
    }

    private static WitValue Create(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        var content = new MessageContent(guest, arguments[1], arguments[2], out var outcome);
        var response = new AsyncResponse(arguments[0].As<HttpFields>(), status: 200, content);
        return WitValue.Record(WitValue.Own(response), outcome);
    }
}
