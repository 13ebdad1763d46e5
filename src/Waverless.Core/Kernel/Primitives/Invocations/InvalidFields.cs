using System.Collections.Immutable;

namespace Waverless.Invocations;

/// <summary>Parts of a function's input that are not valid.</summary>
/// <param name="Items">
/// Names of the parameters or JSON members, such as <c>items[0].amount</c>, and the reasons.
/// </param>
internal sealed record InvalidFields(ImmutableArray<KeyValuePair<string, string>> Items);
