using Waverless.Apps;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Loading;

/// <summary>Finds functions whose callers wait for a response that the module cannot give.</summary>
internal static class EmptyResponses
{
    /// <summary>
    /// Returns a warning. Null if each such function can respond, or can have another effect.
    /// </summary>
    internal static string? Find(AppManifest manifest, ModuleShape shape, GuestAbi abi)
    {
        if (abi == GuestAbi.Component || shape.Imports.Any(import => HasOutput(import, abi)))
        {
            return null;
        }

        var canWrite = shape.Imports.Any(import =>
            import is { Module: "waverless" } or { Name: "kv_batch_ope" }
        );
        var silent = manifest
            .Functions.Where(function =>
                (function.Rpc || !function.Http.IsEmpty)
                && !(canWrite && function.WrittenPatterns.Any())
            )
            .Select(function => function.Name)
            .ToList();
        if (silent.Count == 0)
        {
            return null;
        }

        var cause =
            abi == GuestAbi.Command ? "The module cannot write to standard output."
            : silent.Exists(name =>
                shape.FindFunction(name) is { Signature.Results.IsEmpty: false }
            )
                ? "The node ignores the value that a function returns."
            : shape.Imports.Any(import => import.Name == "fd_write")
                ? "The standard output of a module with functions goes to the log."
            : "The module imports no function that writes a response.";
        return $"The response of '{silent[0]}'{(silent.Count > 1 ? $" and {silent.Count - 1} more" : "")} is "
            + $"always empty. {cause} To respond, call waverless.stream_write or env.write_result.";
    }

    private static bool HasOutput(ModuleImport import, GuestAbi abi) =>
        import.Module switch
        {
            WasiFunctions.Module => abi == GuestAbi.Command && import.Name == "fd_write",
            "waverless" => import.Name == "stream_write"
                || import.Name.Split('_')[0]
                    is "response"
                        or "message"
                        or "job"
                        or "timer"
                        or "workflow"
                        or "call"
                        or "http",
            _ => import.Name is "write_result" or "report_progress",
        };
}
