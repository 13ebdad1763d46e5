namespace Waverless.Apps;

/// <summary>A trigger of a function in the graph.</summary>
/// <param name="Function">Function that is started.</param>
/// <param name="Kind">Kind of the trigger.</param>
/// <param name="On">
/// Details of the trigger, depending on its kind: the HTTP method and route, the key pattern, the
/// timer's schedule, the functions whose dead letters are handled, or the name of a source or tool.
/// Otherwise null.
/// </param>
internal sealed record GraphStart(FunctionAddress Function, GraphStartKind Kind, string? On)
{
    /// <summary>Returns the triggers of a function in manifest order.</summary>
    internal static IEnumerable<GraphStart> Of(FunctionAddress address, FunctionManifest function)
    {
        foreach (var http in function.Http)
        {
            var on = http.Route is null ? http.Method : $"{http.Method} {http.PathOf(address)}";
            yield return new(address, GraphStartKind.Http, on);
        }

        if (function.Rpc)
        {
            yield return new(address, GraphStartKind.Rpc, null);
        }

        if (function.AllKeys is { } set)
        {
            yield return new(address, GraphStartKind.AllKeys, set.ToString());
        }

        foreach (var trigger in function.Triggers.Where(trigger => !trigger.IsOfSet))
        {
            yield return new(address, KindOf(trigger.Kind), trigger.Pattern.Text);
        }

        if (function.Split?.Key is { } input)
        {
            yield return new(address, GraphStartKind.Set, input.Text);
        }

        if (function.Messages)
        {
            yield return new(address, GraphStartKind.Message, null);
        }

        if (function.DeadLettersOf is { } handled)
        {
            var on = handled.IsEmpty ? $"{address.App}/*" : string.Join(", ", handled);
            yield return new(address, GraphStartKind.DeadLetter, on);
        }

        if (function.Timer is { } timer)
        {
            yield return new(address, GraphStartKind.Timer, timer.ToString());
        }

        if (function.Tool is not null)
        {
            yield return new(address, GraphStartKind.Tool, function.Tool.Name);
        }
    }

    /// <summary>Converts the kind of a key trigger.</summary>
    internal static GraphStartKind KindOf(KeyTriggerKind kind) =>
        kind switch
        {
            KeyTriggerKind.Set => GraphStartKind.Set,
            KeyTriggerKind.New => GraphStartKind.New,
            _ => GraphStartKind.Delete,
        };
}
