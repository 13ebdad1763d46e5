using Waverless.Apps;

namespace Waverless.Runtime.Managed;

public sealed partial class FunctionBuilder
{
    private RetryRule Rule(int? attempts, TimeSpan? first, TimeSpan? longest, RetryJitter? jitter)
    {
        CheckRange("number of attempts", attempts ?? 1, 1, RetryRule.AttemptsMost);
        CheckDelay(first);
        CheckDelay(longest);
        return new RetryRule
        {
            Attempts = attempts,
            First = first,
            Longest = longest,
            Jitter = jitter,
        };
    }

    private void CheckDelay(TimeSpan? pause)
    {
        if (pause < RetryRule.PauseMin || pause > RetryRule.PauseMax)
        {
            throw Invalid($"The retry delay {pause} is out of range; expected 1 ms to 24 h.");
        }
    }

    private FunctionAddress Resolve(string function, string what)
    {
        ArgumentNullException.ThrowIfNull(function);
        var address = function.Contains('/', StringComparison.Ordinal)
            ? function
            : $"{_address.App}/{function}";
        return FunctionAddress.TryParse(address, out var target)
            ? target
            : throw Invalid(
                $"{what} '{function}', which is not a function address; expected "
                    + "'app/function', or the name of a function of the same app."
            );
    }

    private KeyTemplate Parse(string pattern)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        return KeyTemplate.TryParse(pattern, out var parsed, out var reason)
            ? parsed
            : throw Invalid(
                $"The key pattern '{pattern}' {reason}; expected a pattern such as 'orders_{{}}'."
            );
    }

    private void CheckRange(string what, long value, long min, long max)
    {
        if (value < min || value > max)
        {
            throw Invalid($"The {what} setting {value} is out of range; expected {min} to {max}.");
        }
    }
}
