using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>
/// Determines the commit mode of functions with <c>call: direct</c>. These functions respond while
/// they are still running, so the response cannot wait for a final commit.
/// </summary>
internal static class DirectRules
{
    /// <summary>Returns the commit mode of a function.</summary>
    public static CommitMode CommitOf(FunctionManifest function, AppTraits traits) =>
        function.Commit
        ?? (
            traits.ServesHttp && function.IsDirectOnly ? CommitMode.Immediate : traits.DefaultCommit
        );

    /// <summary>Rejects functions that use both <c>call: direct</c> and atomic commits.</summary>
    /// <exception cref="AppRejectedException">
    /// At least one function uses both. The exception gives a reason for each function.
    /// </exception>
    public static void Check(AppManifest app, AppTraits traits)
    {
        if (!traits.ServesHttp)
        {
            return;
        }

        var reasons = app
            .Functions.Where(function =>
                function.IsDirect && CommitOf(function, traits) == CommitMode.Atomic
            )
            .Select(function =>
                $"{(function.Line == 0 ? "" : $"Line {function.Line}: ")}'{function.Name}' has "
                + "'call: direct' and atomic commits, but its response is sent before its writes "
                + "are committed. Use 'commit: immediate', or a separate function for the "
                + "writes."
            )
            .ToList();
        if (reasons.Count > 0)
        {
            throw new AppRejectedException(app.Name, AppRejectionCode.ManifestInvalid, reasons);
        }
    }
}
