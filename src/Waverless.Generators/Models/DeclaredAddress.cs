namespace Waverless.Generators.Models;

/// <summary>The address of a function and the source location of its declaration.</summary>
internal sealed record DeclaredAddress(string Address, LocationData? LocationData);
