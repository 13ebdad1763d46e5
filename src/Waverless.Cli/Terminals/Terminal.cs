namespace Waverless.Cli.Terminals;

/// <summary>The input, output and environment of the tool. Tests supply their own instance.</summary>
internal sealed record Terminal
{
    private const int WidthWhenUnknown = 120;
    private const int HeightWhenUnknown = 40;

    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    /// <summary>Opens the output for binary data.</summary>
    public required Func<Stream> OpenOutput { get; init; }

    public required Func<Stream> OpenInput { get; init; }

    /// <summary>
    /// Whether the output goes to a terminal and not to a file or another program.
    /// </summary>
    public bool IsInteractive { get; init; }

    /// <summary>Whether the input comes from a file or another program.</summary>
    public bool HasInput { get; init; }

    /// <summary>Cancelled when the program that reads the tool's output has closed the pipe.</summary>
    public CancellationToken OutputClosed { get; init; }

    /// <summary>Width of the terminal, in columns.</summary>
    public int Width { get; init; } = WidthWhenUnknown;

    /// <summary>Height of the terminal, in lines.</summary>
    public int Height { get; init; } = HeightWhenUnknown;

    /// <summary>Returns an environment variable. Null if it is not set.</summary>
    public Func<string, string?> GetVariable { get; init; } = _ => null;

    /// <summary>Base folder for relative paths.</summary>
    public string Folder { get; init; } = Environment.CurrentDirectory;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// Whether this is the real terminal of the process. If true, the tool handles termination
    /// signals such as Ctrl+C.
    /// </summary>
    public bool IsProcess { get; private init; }

    /// <summary>
    /// Whether the output uses colours and borders. Follows the convention of https://no-color.org.
    /// </summary>
    public bool HasColours =>
        IsInteractive
        && string.IsNullOrEmpty(GetVariable("NO_COLOR"))
        && GetVariable("TERM") is not "dumb";

    public static Terminal OfProcess()
    {
        var piped = PipedOutput.OfProcess();
        return new()
        {
            Out = piped is null
                ? Console.Out
                : TextWriter.Synchronized(new StreamWriter(piped) { AutoFlush = true }),
            Error = Console.Error,
            OpenOutput = () => piped ?? Console.OpenStandardOutput(),
            OutputClosed = piped?.Closed ?? CancellationToken.None,
            OpenInput = Console.OpenStandardInput,
            IsInteractive = !Console.IsOutputRedirected,
            HasInput = Console.IsInputRedirected,
            Width = SizeOr(() => Console.WindowWidth, WidthWhenUnknown),
            Height = SizeOr(() => Console.WindowHeight, HeightWhenUnknown),
            GetVariable = Environment.GetEnvironmentVariable,
            IsProcess = true,
        };
    }

    /// <summary>Returns the absolute path for a path on the command line.</summary>
    public string PathOf(string path) => Path.GetFullPath(path, Folder);

    /// <summary>Returns the path of a program in the PATH. Null if it is not found.</summary>
    public string? FindProgram(string name) =>
        (GetVariable("PATH") ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(folder =>
                new[] { Path.Combine(folder, name), Path.Combine(folder, name + ".exe") }
            )
            .FirstOrDefault(File.Exists);

    private static int SizeOr(Func<int> size, int whenUnknown)
    {
        try
        {
            return Console.IsOutputRedirected || size() <= 0 ? whenUnknown : size();
        }
        catch (IOException)
        {
            return whenUnknown;
        }
    }
}
