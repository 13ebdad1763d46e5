namespace Waverless.Generators.Models;

/// <summary>The input and the result of a method with <c>[Workflow]</c>.</summary>
/// <param name="Input">Type of the input, as C# code. <c>string</c> if the method has no input.</param>
/// <param name="InputJson">Expression for the JSON metadata of the input.</param>
/// <param name="Variable">
/// Name of the handler's input parameter. A discard if a request may omit the input.
/// </param>
/// <param name="Result">Type of the result, as C# code. Null if the method returns no value.</param>
/// <param name="ResultJson">Expression for the JSON metadata of the result. Null if there is none.</param>
/// <param name="IsValueTask">Whether the method returns a <c>ValueTask</c>.</param>
internal sealed record WorkflowModel(
    string Input,
    string InputJson,
    string Variable,
    string? Result,
    string? ResultJson,
    bool IsValueTask
);
