namespace Waverless.Apps;

/// <summary>Checks that the functions with <c>split</c> and <c>gather</c> form chains.</summary>
internal static class StageRules
{
    /// <summary>Returns each function that is not valid, with the reason.</summary>
    public static IEnumerable<(FunctionManifest Function, string Error)> FindErrors(
        AppManifest app
    ) =>
        from function in app.Functions
        where function.IsStage
        let reason = FindConflict(function)
            ?? FindBrokenChain(app, function)
            ?? FindBadCombiner(app, function)
        where reason is not null
        let key = function.Split is null ? "gather" : "split"
        select (function, $"'{function.Name}' has '{key}', but {reason}");

    /// <summary>Returns a function with <c>split</c>, and the functions that follow it in order.</summary>
    public static IEnumerable<FunctionManifest> ChainOf(AppManifest app, FunctionManifest first)
    {
        for (var stage = first; stage is not null; stage = ReceiversOf(app, stage).FirstOrDefault())
        {
            yield return stage;
        }
    }

    /// <summary>Returns the function that gathers the output of another. Null if there is none.</summary>
    public static FunctionManifest? ReceiverOf(
        IEnumerable<FunctionManifest> functions,
        string source
    ) => functions.FirstOrDefault(function => function.Gather?.From == source);

    private static string? FindBadCombiner(AppManifest app, FunctionManifest function) =>
        function.Gather?.Combiner is { } name
        && app.Find(name) is not { Split: null, Gather: null or { IsGrouped: true } }
            ? $"its combiner '{name}' is not a function of this app that takes groups. Name a function with "
                + "'grouped: true', or one without 'split' and 'gather'"
            : null;

    private static IEnumerable<FunctionManifest> ReceiversOf(
        AppManifest app,
        FunctionManifest source
    ) =>
        app.Functions.Where(function =>
            function.Split is null && function.Gather?.From == source.Name
        );

    private static string? FindConflict(FunctionManifest function) =>
        function switch
        {
            { Split: not null, Gather: not null } => "also 'gather'. Use two functions",
            { Triggers.IsEmpty: false } =>
                "also a key trigger. To split the values of keys, name their pattern in 'split'",
            { Rpc: true }
            or { Timer: not null }
            or { DeadLettersOf: not null }
            or { Tool: not null }
            or { IsWorkflow: true } =>
                "also a trigger for calls, timers, dead letters or agents. Remove that trigger",
            { Gather: not null, Http.IsEmpty: false } =>
                "also an HTTP trigger. Move the trigger to the function with 'split'",
            _ when function.Http.Any(http => !TakesBody(http)) =>
                "an HTTP trigger that does not deliver an input. Use POST or PUT, "
                    + "without 'call: direct' or 'answer: cgi'",
            { Batch: not null } or { Debounce: not null } or { ValueAtEvent: true } =>
                "also 'batch', 'debounce' or 'value', which do not apply to parts. Remove the setting",
            { OnPoison: PoisonPolicy.Park } =>
                "also 'on_poison: park', with which a failed run would not end. Remove the setting",
            { Home: not null } or { PartitionBy: not null } =>
                "also a partition key. Remove the key, because the parts are spread over all partitions",
            { Commit: not CommitMode.Immediate } when function.Kvs.Any(grant => grant.CanWrite) =>
                "writes keys, which can be in other partitions than its part. Return the output, send "
                    + "messages, or set 'commit: immediate'",
            { Split: { } split } when split.Size > function.Limits.Body =>
                "its parts are larger than its 'limits: body'. Lower the size, or raise the limit",
            _ => null,
        };

    private static bool TakesBody(HttpTrigger http) =>
        http is { Verb: HttpVerb.Post or HttpVerb.Put, Call: CallKind.Indirect, IsCgi: false };

    private static string? FindBrokenChain(AppManifest app, FunctionManifest function)
    {
        if (ReceiversOf(app, function).ToList() is [var one, var other, ..])
        {
            return $"both '{one.Name}' and '{other.Name}' gather its output. Keep one of them";
        }

        if (function.Gather is not { } gather)
        {
            return null;
        }

        if (app.Find(gather.From) is not { IsStage: true } source)
        {
            return $"'{gather.From}' is not a function of this app with 'split' or 'gather'. "
                + "Correct the name";
        }

        for (var steps = 0; steps < app.Functions.Length && source?.Split is null; steps++)
        {
            source = source?.Gather is { } earlier ? app.Find(earlier.From) : null;
        }

        return source?.Split is null
            ? "its chain does not begin at a function with 'split'. Add one"
            : null;
    }
}
