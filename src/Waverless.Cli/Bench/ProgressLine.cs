using Waverless.Cli.Terminals;

namespace Waverless.Cli.Bench;

/// <summary>Shows a progress bar for an operation of known duration.</summary>
internal sealed class ProgressLine : IDisposable
{
    private const int Cells = 30;
    private static readonly TimeSpan DrawInterval = TimeSpan.FromMilliseconds(250);

    private readonly Terminal _terminal;
    private readonly string _name;
    private readonly TimeSpan _duration;
    private readonly long _began;
    private readonly ITimer? _timer;
    private readonly Lock _gate = new();
    private bool _isDisposed;

    public ProgressLine(Terminal terminal, string name, TimeSpan length)
    {
        (_terminal, _name, _duration) = (terminal, new Phrase(name).EscapedText, length);
        _began = terminal.Time.GetTimestamp();
        _timer = terminal.HasColours
            ? terminal.Time.CreateTimer(_ => Draw(), null, TimeSpan.Zero, DrawInterval)
            : null;
    }

    public void Dispose()
    {
        if (_timer is null)
        {
            return;
        }

        _timer.Dispose();
        lock (_gate)
        {
            _isDisposed = true;
            _terminal.Error.Write("\r\e[K");
        }
    }

    private void Draw()
    {
        var passed = _terminal.Time.GetElapsedTime(_began);
        var done = (int)Math.Min(Cells, passed / _duration * Cells);
        var bar = new string('█', done) + new string('░', Cells - done);
        lock (_gate)
        {
            if (!_isDisposed)
            {
                _terminal.Error.Write(
                    $"\r{bar} {passed.TotalSeconds:0} of {_duration.TotalSeconds:0} s  {_name}\e[K"
                );
            }
        }
    }
}
