namespace Waverless.Scripts.Languages;

/// <summary>Compiles and runs the scripts of one language. One instance per host. Thread-safe.</summary>
/// <remarks>The constructor must be cheap, and must not resolve services of the node.</remarks>
internal interface IScriptLanguage
{
    /// <summary>Name in metrics and in the API: <c>javascript</c> or <c>csharp</c>.</summary>
    string Name { get; }

    /// <summary>Files that mark a package as a script of this language, such as <c>app.js</c>.</summary>
    IReadOnlyList<string> EntryFiles { get; }

    /// <summary>
    /// Real time after which the preparation for a deployment may be cancelled and repeated later, to let
    /// others pass. Null if preparations are always short.
    /// </summary>
    TimeSpan? SlowPreparationDelay => null;

    /// <summary>
    /// Compiles and warms the engine. Called on the thread pool before the first preparation, and again only
    /// after a failure.
    /// </summary>
    /// <param name="ct">Cancelled when the host stops.</param>
    Task StartAsync(CancellationToken ct);

    /// <summary>Compiles and initializes a script. Apps do not share the result.</summary>
    /// <exception cref="ScriptRejectedException">The script is invalid or has exceeded a limit.</exception>
    Task<IPreparedScript> PrepareAsync(ScriptPreparation preparation, CancellationToken ct);

    /// <summary>Returns source text that declares the context and the app's grants, for editors.</summary>
    ScriptDeclarations GetDeclarations(string app);
}

/// <summary>Declarations for editors, such as the file <c>waverless.d.ts</c>.</summary>
internal sealed record ScriptDeclarations(string FileName, string Text);
