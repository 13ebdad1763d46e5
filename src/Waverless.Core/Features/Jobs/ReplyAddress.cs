using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>Identifies the workflow that is waiting for the result of a function call.</summary>
/// <remarks>
/// The call is a message with this address in <see cref="EventRecord.Key"/>. A single commit marks
/// the message as processed and sends the result to the workflow.
/// </remarks>
/// <param name="Workflow">Address of the workflow's function.</param>
/// <param name="Partition">Number of the workflow's partition.</param>
/// <param name="Id">Id of the workflow.</param>
/// <param name="Step">Number of the workflow's step that waits for the result.</param>
internal sealed record ReplyAddress(FunctionAddress Workflow, int Partition, string Id, long Step)
{
    private const char Separator = '\n';
    private const int Lines = 5;

    private static ReadOnlySpan<byte> Prefix => "call\n"u8;

    /// <summary>Partition of the workflow.</summary>
    public PartitionId Home => new(Workflow.App, Partition);

    /// <summary>Returns the system key that exists from the start of an attempt until its outcome.</summary>
    public byte[] AttemptKeyOf(EventRecord call) =>
        Encoding.UTF8.GetBytes($"attempt/{Workflow}/{Id}/{Step:x}/{call.CreatedMs:x}");

    /// <summary>Records in a commit that the attempt of a call has an outcome.</summary>
    public void EndAttempt(Commit commit, EventRecord call) =>
        commit.Delete(AttemptKeyOf(call), KeyArea.System);

    public byte[] Encode() => Encoding.UTF8.GetBytes(ToString());

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"call{Separator}{Workflow}{Separator}{Partition}{Separator}{Step}{Separator}{Id}"
        );

    /// <summary>
    /// Decodes the reply address in an event's key. Returns null if no workflow waits for the result.
    /// </summary>
    public static ReplyAddress? Decode(ReadOnlySpan<byte> key)
    {
        if (!key.StartsWith(Prefix))
        {
            return null;
        }

        var lines = Encoding.UTF8.GetString(key).Split(Separator, Lines);
        return
            lines.Length == Lines
            && FunctionAddress.TryParse(lines[1], out var workflow)
            && int.TryParse(lines[2], CultureInfo.InvariantCulture, out var partition)
            && long.TryParse(lines[3], CultureInfo.InvariantCulture, out var step)
            ? new ReplyAddress(workflow, partition, lines[4], step)
            : null;
    }
}
