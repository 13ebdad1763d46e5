namespace Waverless.Events;

/// <summary>Maximum size of one read from disk.</summary>
/// <param name="Events">Maximum number of events.</param>
/// <param name="Bytes">Size of the records in bytes at which the read ends.</param>
internal readonly record struct LaneReadLimit(int Events, int Bytes);
