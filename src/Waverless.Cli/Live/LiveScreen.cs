using Waverless.Cli.Terminals;

namespace Waverless.Cli.Live;

/// <summary>
/// Redraws the whole terminal in place. Restores the previous content and the cursor when it is
/// disposed.
/// </summary>
internal sealed class LiveScreen : IDisposable
{
    /// <summary>
    /// Escape sequence that switches to the alternate screen, hides the cursor and disables line wrapping.
    /// Wrapped lines would push other lines off the screen.
    /// </summary>
    private const string Enter = "\e[?1049h\e[?25l\e[?7l";
    private const string Leave = "\e[?7h\e[?25h\e[?1049l";
    private const string Home = "\e[H";
    private const string ClearLine = "\e[K";
    private const string ClearBelow = "\e[J";

    private readonly Terminal _terminal;

    public LiveScreen(Terminal terminal)
    {
        _terminal = terminal;
        _terminal.Out.Write(Enter);
    }

    /// <summary>Shows the printed output, cut off at the height of the screen.</summary>
    public void Draw(Action<CommandOutput> print)
    {
        using var frame = new StringWriter();
        print(new CommandOutput(_terminal with { Out = frame }, isJson: false));
        var lines = frame.ToString().Split('\n').Take(_terminal.Height - 1);
        _terminal.Out.Write(Home + string.Join(ClearLine + "\n", lines) + ClearLine + ClearBelow);
        _terminal.Out.Flush();
    }

    public void Dispose()
    {
        _terminal.Out.Write(Leave);
        _terminal.Out.Flush();
    }
}
