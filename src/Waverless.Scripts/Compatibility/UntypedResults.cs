using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Compatibility;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.Scripts.Compatibility;

/// <summary>Warns about a result of untyped JavaScript that a typed script would not return.</summary>
internal sealed class UntypedResults(TrapWarnings traps)
{
    /// <summary>After this many results, only one in this many is parsed for the warning.</summary>
    private const int WatchedResults = 128;

    private uint _results;

    /// <summary>Returns null unless the package is untyped JavaScript.</summary>
    public static UntypedResults? Of(AppPackage package, TrapWarnings traps) =>
        ScriptDefaults.IsJavaScript(package.Files) && !ScriptDefaults.IsTyped(package.Files)
            ? new(traps)
            : null;

    public void Check(FunctionAddress function, in InvocationResult result, JsonTypeInfo output)
    {
        if (
            result is { IsCompleted: true, HttpStatus: < 400, Body.IsEmpty: false }
            && traps.IsWatched(nameof(Behaviors.TypedScripts))
            && (++_results < WatchedResults || _results % WatchedResults == 0)
        )
        {
            var rounded = ScriptValues.FromScript(result.Body.Span, output, out var error);
            if (error is not null || rounded != result.Body.Span)
            {
                var what = error switch
                {
                    null => "a decimal with the rounding error of a JavaScript number",
                    { UndefinedIn: null } =>
                        $"no value for '{error.Path}', so the caller got the default",
                    _ => $"a result in which {error.Clause}",
                };
                traps.Report(nameof(Behaviors.TypedScripts), $"'{function}' returned {what}.");
            }
        }
    }
}
