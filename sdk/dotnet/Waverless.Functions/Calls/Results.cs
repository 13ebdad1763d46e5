using System.Globalization;
using Google.Protobuf;
using Waverless.Processes.Wire;

namespace Waverless.Functions.Calls;

/// <summary>Creates the result frames of calls.</summary>
internal static class Results
{
    private const int ErrorCharsMax = 4096;

    public static Result Of(Payload answer) =>
        new()
        {
            Body = UnsafeByteOperations.UnsafeWrap(answer.Bytes),
            ContentType = answer.ContentType ?? "",
        };

    /// <summary>
    /// Creates the result for an exception of a function. If a called function has failed, the
    /// caller's status is always <see cref="Status.Failed"/>, whatever the status of the called
    /// function is.
    /// </summary>
    public static Result Of(Exception exception, CancellationToken cancelled) =>
        exception switch
        {
            RetryLaterException later => new()
            {
                Status = Status.Overloaded,
                Error = later.Message,
                HttpStatus = 429,
                Headers =
                {
                    new Header
                    {
                        Name = "Retry-After",
                        Value =
                            later.Delay?.TotalSeconds.ToString(CultureInfo.InvariantCulture) ?? "",
                    },
                },
            },
            RequestRefusedException or BadPayloadException => Fail(
                (Status)((WaverlessException)exception).Status,
                exception.Message
            ),
            OperationCanceledException when cancelled.IsCancellationRequested => Fail(
                Status.Cancelled,
                "The call was cancelled, or its deadline has passed."
            ),
            CallFailedException => Fail(Status.Failed, exception.Message),
            _ => Fail(
                Status.Failed,
                Told(exception, static e => $"The function threw {e.GetType().Name}: {e.Message}")
            ),
        };

    public static Result Fail(Status status, string error) =>
        new()
        {
            Status = status,
            Error = error.Length > ErrorCharsMax ? error[..ErrorCharsMax] : error,
        };

    /// <summary>
    /// Returns a description of an exception. Returns only the exception's type if its own code
    /// throws.
    /// </summary>
    public static string Told(Exception exception, Func<Exception, string> tell)
    {
        try
        {
            return tell(exception);
        }
        catch (Exception)
        {
            return $"The function threw {exception.GetType().Name}.";
        }
    }
}
