using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>request-options</c>.</summary>
/// <param name="timeouts">The three timeouts, each an option of nanoseconds.</param>
internal sealed class RequestOptions(WitValue[] timeouts)
{
    private readonly WitValue[] _timeouts = timeouts;

    /// <summary>The names of the timeouts, without their suffix.</summary>
    internal static string[] Names { get; } = ["connect", "first-byte", "between-bytes"];

    internal bool IsImmutable { get; private init; }

    internal TimeSpan? ConnectTimeout => Get(0);

    internal TimeSpan? FirstByteTimeout => Get(1);

    internal TimeSpan? BetweenBytesTimeout => Get(2);

    internal static void Declare(WitInterface wit)
    {
        var options = wit.Resource<RequestOptions>("request-options")
            .Constructor(
                "()",
                (_, _) =>
                    WitValue.Own(new RequestOptions([WitValue.None, WitValue.None, WitValue.None]))
            );
        foreach (var (index, name) in Names.Index())
        {
            options.Method(
                $"{name}-timeout",
                "() -> option<u64>",
                (_, self, _) => self._timeouts[index]
            );
            options.Method(
                $"set-{name}-timeout",
                "(option<u64>) -> result",
                (_, self, arguments) =>
                {
                    self._timeouts[index] = arguments[0];
                    return WitValue.Ok();
                }
            );
        }
    }

    internal WitValue Copy(bool isImmutable) =>
        WitValue.Own(new RequestOptions([.. _timeouts]) { IsImmutable = isImmutable });

    private TimeSpan? Get(int index) =>
        _timeouts[index].IsSome
            ? TimeSpan.FromTicks((long)(_timeouts[index].Payload.U64 / TimeSpan.NanosecondsPerTick))
            : null;
}
