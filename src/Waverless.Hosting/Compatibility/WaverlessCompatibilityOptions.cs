namespace Waverless.Hosting;

/// <summary>
/// Selects single behaviors, regardless of <see cref="WaverlessOptions.Defaults"/>. Null keeps the behavior
/// of those defaults. The options are read from the section <c>Waverless:Compatibility</c>.
/// </summary>
public sealed class WaverlessCompatibilityOptions { }
