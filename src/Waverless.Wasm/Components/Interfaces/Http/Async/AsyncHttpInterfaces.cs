using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>Declares <c>wasi:http</c> 0.3, with the functions of 0.2 where only the name differs.</summary>
internal static class AsyncHttpInterfaces
{
    /// <summary>The signature of <c>handle</c> and <c>send</c>.</summary>
    internal const string Exchange = "async (request) -> result<response, error-code>";

    private const string Types = $"{HttpTypesInterface.Name}@0.3";
    private const string FormerTypes = $"{HttpTypesInterface.Name}@0.2";

    private static readonly WitValue ImmutableOptions = WitValue.Error(WitValue.Variant(1));

    internal static void AddTo(WitWorld world)
    {
        world.Add(Types, wit => DeclareTypes(wit, world[FormerTypes]));
        world.Add("wasi:http/client@0.3", wit => DeclareClient(wit, "send"));
        world.Add(
            "wasi:http/handler@0.3",
            wit =>
            {
                // A middleware without an inner handler sends its requests to the network.
                DeclareClient(wit, "handle");
                wit.Export(new AsyncHandler());
            }
        );
    }

    private static void DeclareClient(WitInterface wit, string function)
    {
        wit.Use(Types, "request", "response", "error-code");
        wit.AsyncFunction(
            function,
            Exchange,
            (guest, arguments, ct) =>
                new ClientCall(guest, arguments[0].As<AsyncRequest>()).RunAsync(ct)
        );
    }

    private static void DeclareTypes(WitInterface wit, WitInterface former)
    {
        wit.Use(FormerTypes, "method", "scheme", "error-code", "entries");
        wit.Type("outcome", "future<result<_, error-code>>");
        wit.Type("trailers", "future<result<option<fields>, error-code>>");
        AsyncFields.Declare(wit, former);
        AsyncRequest.Declare(wit, former);
        AsyncResponse.Declare(wit, former);
        DeclareOptions(wit, former);
    }

    private static void DeclareOptions(WitInterface wit, WitInterface former)
    {
        wit.Type("options-error", "variant { not-supported, immutable, other(option<string>) }");
        var options = wit.Resource<RequestOptions>("request-options")
            .Constructor("()", former.CallOf("[constructor]request-options"))
            .Method(
                "clone",
                "() -> request-options",
                (_, self, _) => self.Copy(isImmutable: false)
            );
        foreach (var name in RequestOptions.Names)
        {
            var get = former.CallOf($"[method]request-options.{name}-timeout");
            var set = former.CallOf($"[method]request-options.set-{name}-timeout");
            options.Method(
                $"get-{name}-timeout",
                "() -> option<u64>",
                (guest, self, _) => get(guest, [WitValue.Own(self)])
            );
            options.Method(
                $"set-{name}-timeout",
                "(option<u64>) -> result<_, options-error>",
                (guest, self, arguments) =>
                    self.IsImmutable
                        ? ImmutableOptions
                        : set(guest, [WitValue.Own(self), arguments[0]])
            );
        }
    }
}
