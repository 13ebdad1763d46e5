using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Http;

/// <summary>Describes to the node how a guest takes part in HTTP.</summary>
internal static class HttpTraits
{
    /// <summary>A component that exports <c>wasi:http/incoming-handler</c>.</summary>
    internal const GuestHttp Handler = GuestHttp.Handler | GuestHttp.Streams;

    /// <summary>Adds the traits of a guest whose functions all read their input as a stream.</summary>
    internal static AppTraits WithHttp(this AppTraits traits, AppManifest app, GuestHttp http) =>
        traits with
        {
            Http = http,
            ReadsRequests = traits.ReadsRequests || http.HasFlag(GuestHttp.Handler),
            StreamReaders =
                http == GuestHttp.None ? [] : [.. app.Functions.Select(function => function.Name)],
        };

    /// <summary>Adds the traits of a core module.</summary>
    internal static AppTraits WithHttp(
        this AppTraits traits,
        AppManifest app,
        ModuleShape shape,
        ModuleBinding binding
    )
    {
        var http = binding.Abi == GuestAbi.Command ? GuestHttp.Command : GuestHttp.None;
        foreach (var import in shape.Imports)
        {
            if (import.Module == "waverless")
            {
                http |=
                    GuestHttp.Streams | (import.Name == "response_flush" ? GuestHttp.Flushes : 0);
            }
        }

        var all = traits.WithHttp(app, http);
        return all with
        {
            StreamReaders =
            [
                .. all.StreamReaders.Where((_, index) => !binding.Functions[index].TakesPayload),
            ],
        };
    }
}
