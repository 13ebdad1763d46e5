namespace Waverless.Splitting;

/// <summary>A task whose latest attempt has failed, as the record of its run stores it.</summary>
internal sealed record FailingTask(string Function, int Number, int Attempts, string Error)
{
    /// <summary>Number of failing tasks that a run shows. Reports of further tasks are ignored.</summary>
    public const int ShownMax = 10;

    /// <summary>The task, by which operators find its part. Null for a share.</summary>
    public StageTask? PartTask { get; init; }

    public SplitFailure ToFailure() =>
        new()
        {
            Function = Function,
            Part = Number,
            Attempts = Attempts,
            Error = Error,
            Source = PartTask?.Part?.Source,
            Offset = PartTask?.Part?.Offset,
        };
}
