namespace Waverless.Scripts;

/// <summary>The script that calls a grant. The node supplies this parameter; a script cannot.</summary>
/// <param name="app">Name of the script's app.</param>
/// <param name="function">Name of the running function.</param>
public sealed class ScriptCaller(string app, string function)
{
    /// <summary>Name of the script's app. Use this name to identify the tenant.</summary>
    public string App => app;

    /// <summary>Name of the running function.</summary>
    public string Function => function;

    /// <summary>
    /// Id of the event that started the function, which is the same in every run. Null if there is no event.
    /// </summary>
    public string? EventId { get; init; }

    /// <summary>Whether the node discards the script's writes. The grant must then have no effects.</summary>
    public bool IsDryRun { get; init; }
}
