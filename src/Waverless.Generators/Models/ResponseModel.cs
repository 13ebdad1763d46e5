namespace Waverless.Generators.Models;

/// <summary>Describes how the return value of a method becomes the response.</summary>
/// <param name="IsAwaited">Whether the method returns a task.</param>
/// <param name="Result">
/// Expression that creates the response. The variable <c>answer</c> contains the return value. Null
/// if the method returns nothing.
/// </param>
/// <param name="HasAwait">Whether the expression contains <c>await</c>.</param>
internal sealed record ResponseModel(bool IsAwaited, string? Result, bool HasAwait = false)
{
    /// <summary>Whether the response is the JSON of the return value.</summary>
    public bool IsJson { get; init; }
}
