namespace Waverless.Timers;

/// <summary>The membership of a timer in a group that is set as a whole.</summary>
/// <param name="Name">Name of the group.</param>
/// <param name="Version">Hash of the app's version that has set the group. Null if unknown.</param>
internal sealed record TimerGroup(string Name, string? Version);
