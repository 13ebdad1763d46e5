namespace Waverless.Generators.Models;

/// <summary>A call of <c>AddWaverless</c> that also adds the functions of its project.</summary>
/// <param name="Location">Arguments of <c>[InterceptsLocation]</c>, as C# code.</param>
/// <param name="HasConfiguration">Whether the call passes a section instead of a callback.</param>
internal sealed record HostCall(string Location, bool HasConfiguration);
