namespace Waverless.Diagnostics;

/// <summary>Labels of a function in metrics.</summary>
/// <param name="App">Label of the function's app.</param>
/// <param name="Function">Label of the function.</param>
internal sealed record FunctionLabels(string App, string Function);
