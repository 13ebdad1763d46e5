using System.Text;
using Waverless.Apps;
using Waverless.Binary;

namespace Waverless.Timers;

/// <summary>
/// A timer that code sets with <see cref="Kv.KvBatch.SetTimer"/> or <see cref="ITimers"/>.
/// Immutable.
/// </summary>
public sealed record NamedTimer
{
    private readonly ComparedBytes _payload;

    /// <summary>Creates a timer without a payload.</summary>
    /// <param name="name">
    /// The name, which is unique in the partition: 1 to 256 bytes in UTF-8. An existing timer with
    /// this name is replaced.
    /// </param>
    /// <param name="function">The function to run. It must belong to the same app.</param>
    /// <param name="when">The schedule.</param>
    /// <exception cref="ArgumentException">
    /// The name of the timer or of the function is invalid, or the dates of the schedule are.
    /// </exception>
    public NamedTimer(string name, string function, FunctionTimer when)
    {
        TimerKeys.CheckName(name);
        ArgumentNullException.ThrowIfNull(when);
        ArgumentNullException.ThrowIfNull(function);
        if (NameRules.RefuseFunction(function) is not null)
        {
            throw new ArgumentException(
                $"'{function}' is not the name of a function; expected {NameRules.Expected}.",
                nameof(function)
            );
        }

        if (when.FindDateError() is { } error)
        {
            throw new ArgumentException(error, nameof(when));
        }

        Name = name;
        Function = function;
        When = when;
    }

    /// <summary>Name of the timer. It is unique in the partition.</summary>
    public string Name { get; }

    /// <summary>Name of the function to run.</summary>
    public string Function { get; }

    /// <summary>Schedule of the timer.</summary>
    public FunctionTimer When { get; }

    /// <summary>
    /// Payload that is passed to the function, at most 16 KiB. Do not modify the bytes after setting
    /// this property.
    /// </summary>
    /// <value>The default is empty.</value>
    /// <exception cref="ArgumentException">The payload is larger than 16 KiB.</exception>
    public ReadOnlyMemory<byte> Payload
    {
        get => _payload.Value;
        init =>
            _payload =
                value.Length <= TimerLimits.PayloadBytesMax
                    ? new(value)
                    : throw new ArgumentException(
                        $"The payload of the timer '{Name}' has {value.Length} bytes; expected at "
                            + $"most {TimerLimits.PayloadBytesMax}."
                    );
    }

    /// <summary>Returns a copy of the timer with UTF-8 text as its payload.</summary>
    /// <param name="payload">The text, at most 16 KiB in UTF-8.</param>
    /// <exception cref="ArgumentException">The payload is larger than 16 KiB.</exception>
    public NamedTimer WithText(string payload) =>
        this with
        {
            Payload = Encoding.UTF8.GetBytes(payload),
        };
}
