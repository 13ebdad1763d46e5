namespace Waverless.Apps;

/// <summary>Checks the functions that run on every node.</summary>
internal static class EveryNodeRules
{
    /// <exception cref="AppRejectedException">The setting conflicts with another declaration.</exception>
    public static void Check(AppManifest app)
    {
        foreach (var function in app.Functions.Where(function => function.IsOnEveryNode))
        {
            if (FindConflict(function) is { } reason)
            {
                throw new AppRejectedException(
                    app.Name,
                    AppRejectionCode.ManifestInvalid,
                    [$"'{function.Name}' is declared to run on every node, but {reason}."]
                );
            }
        }
    }

    private static string? FindConflict(FunctionManifest function) =>
        function switch
        {
            { Triggers.IsEmpty: true } => "it has no key trigger. Let the write of a key start it",
            { Messages: true } or { Timer: not null } or { DeadLettersOf: not null } =>
                "only key events can do that. Move its messages, timer and dead letters to a function "
                    + "that writes the key",
            { IsWorkflow: true } => "a workflow runs once. Use an ordinary function",
            { Batch: not null } or { Debounce: not null } =>
                "that would merge the events of different nodes. Remove 'batch' and 'debounce'",
            { ValueAtEvent: true } =>
                "each node would get a stored copy of the value. Remove 'value: at_event', and read the key",
            _ => null,
        };
}
