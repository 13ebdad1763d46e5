namespace Waverless.Apps;

/// <summary>Keys of an app that another app may use (<c>shares:</c> in the manifest).</summary>
/// <param name="App">Name of the app that gets access.</param>
/// <param name="Pattern">Pattern of the shared keys, without an app prefix.</param>
/// <param name="Operations">
/// Operations that the other app may perform. With <see cref="KeyOperations.Get"/>, changes to the
/// keys may also trigger functions of the other app.
/// </param>
public sealed record AppShare(string App, KeyPattern Pattern, KeyOperations Operations)
{
    /// <summary>Manifest line of the declaration, starting at 1. 0 if declared in code.</summary>
    public int Line { get; init; }
}
