namespace Waverless.Lifecycles;

internal enum Verb
{
    Start,
    Restart,
    Signal,
    WinRace,
    Cancel,
    Terminate,
    Enqueue,
    CancelJob,
    SetTimer,
    DeleteTimer,

    /// <summary>Pauses the function in the target, or resumes it if the number is 0.</summary>
    Pause,

    /// <summary>Closes the limit of the mail server, or opens it if the number is 0.</summary>
    Limit,

    /// <summary>Lets the mail server fail, or work if the number is 0.</summary>
    Break,

    /// <summary>Keeps the functions that use the mail server running, unless the number is 0.</summary>
    Hold,

    /// <summary>Moves the clock by a number of hours.</summary>
    Wait,
    Crash,
    Rename,
    Repartition,
}

/// <summary>An operation that the model and the node both receive.</summary>
/// <param name="Verb">Kind of the operation.</param>
/// <param name="Target">Name of the workflow, job, timer or function.</param>
/// <param name="Number">Hours of a delay or interval, a number of partitions, or a switch.</param>
/// <param name="IsFromFunction">Whether a function makes the request, which then has no result.</param>
internal sealed record Operation(
    Verb Verb,
    string Target = "",
    int Number = 0,
    bool IsFromFunction = false
)
{
    /// <summary>Reads the text of <see cref="ToString"/>. A star marks the request of a function.</summary>
    public static Operation Parse(string text)
    {
        var words = text.Split(' ');
        var target = words is [_, [> '9', ..] name, ..] ? name : "";
        var number = int.TryParse(words[^1], out var parsed) ? parsed : 0;
        return new(Enum.Parse<Verb>(words[0].TrimEnd('*')), target, number, words[0].EndsWith('*'));
    }

    public override string ToString() =>
        $"{Verb}{(IsFromFunction ? "*" : "")} {Target}".TrimEnd()
        + (Number == 0 ? "" : $" {Number}");
}
