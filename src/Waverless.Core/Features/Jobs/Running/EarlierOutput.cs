namespace Waverless.Jobs;

/// <summary>Marks a run that returns the result of an earlier run, which has appended output.</summary>
internal sealed class EarlierOutput
{
    public static EarlierOutput Instance { get; } = new();
}
