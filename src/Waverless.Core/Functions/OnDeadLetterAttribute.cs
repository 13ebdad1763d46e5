using System.Collections.Immutable;

namespace Waverless.Functions;

/// <summary>
/// Starts the function when an event of another function has failed permanently. It is enqueued in the commit
/// that creates the dead letter. The payload describes the failure as JSON.
/// <see cref="Runtime.FunctionContextFailureExtensions.GetFailedEvent"/> reads it.
/// </summary>
/// <param name="functions">
/// Functions whose failures start this one, as <c>app/function</c>, or names of the same app. Without
/// any, all functions of the app.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class OnDeadLetterAttribute(params string[] functions) : Attribute
{
    /// <summary>Addresses or names of the functions.</summary>
    public ImmutableArray<string> Functions { get; } = [.. functions];
}
