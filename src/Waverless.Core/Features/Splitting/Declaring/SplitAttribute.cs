using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Splitting;

/// <summary>
/// Runs the function once for each part of a large input, on all workers. The function takes the part as
/// text, bytes or a stream, and returns lines for a function with <see cref="GatherAttribute"/>.
/// </summary>
/// <remarks>
/// <para>
/// An input comes from <see cref="ISplitRuns"/>, from the function's HTTP trigger, or from a
/// write to <see cref="Key"/>. Parts end where a record ends. By default, records are lines.
/// </para>
/// <para>
/// A part of lines, CSV or JSON Lines is UTF-8 without a byte order mark, and each record ends with one line
/// feed. Line breaks in quoted fields of CSV stay as they are. An input that is not valid text, or has a NUL,
/// fails the run, whatever type the function takes. A script receives text, or bytes if the input is bytes.
/// </para>
/// <para>
/// The function's first input parameter receives the part. Further ones are bound by name, like query
/// parameters: <c>run</c>, <c>source</c>, <c>offset</c>, and the parameters of the run. The offset is the
/// position of the part's first record in the source's UTF-8, after any byte order mark, and continues
/// through sources with the same name. Other runtimes read these values from the query of their request.
/// </para>
/// <para>
/// An upload is a POST or PUT, whose compressed body is decompressed first. The function's authorization
/// applies to the upload, whereas middleware runs for the parts. The status is 202 while the run continues,
/// 200 after a success, 409 after a cancellation and 500 after a failure. Each file of a multipart form is a
/// source with the name of its field. An upload cannot have an idempotency key or endpoint filters. With
/// <c>wait=result</c>, the response after a success is the result of the upload's own run. That request is
/// refused if the last function declares an output.
/// </para>
/// <para>
/// A part is the payload of a message, whose fairness key is the name of the run unless the upload has one.
/// The response commits once, together with the function's messages and SQL. A status of 400 or above is a
/// failure, even if the response declares a commit. To write keys itself, the function needs immediate
/// commits, because those keys can be in other partitions.
/// </para>
/// <para>
/// The function can have no other trigger than HTTP, and no batches, debouncing, parking or partition key. A
/// node runs two parts for each processor, unless the concurrency differs from 256. Parts count
/// toward the app's quota until their run ends.
/// </para>
/// </remarks>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class SplitAttribute : Attribute, IFunctionMark
{
    /// <summary>Size of a part in bytes, up to 8 MiB. Default: 1 MiB.</summary>
    /// <remarks>A part grows if one record is longer.</remarks>
    public int Size { get; set; } = FunctionSplit.SizeDefault;

    /// <summary>
    /// The records of all inputs: <c>text/plain</c> for lines, <c>text/csv</c>,
    /// <c>text/tab-separated-values</c> or <c>application/jsonl</c>. Default: null, for the type that each
    /// input states, or else lines.
    /// </summary>
    /// <remarks>
    /// <para>
    /// CSV is cut outside quotes, and each part begins with the header of its source, unless the type has
    /// <c>header=absent</c>. Lines are also cut outside quotes, if the part has such a line end.
    /// </para>
    /// <para>
    /// The charset is that of a byte order mark, else of the input's content type, else of this type, as in
    /// <c>text/csv; charset=windows-1252</c>, else UTF-8. With <c>application/octet-stream</c>, inputs are
    /// bytes, which are neither checked nor changed.
    /// </para>
    /// </remarks>
    public string? ContentType { get; set; }

    /// <summary>
    /// The separator of fields in CSV: a comma, a semicolon, a tab or <c>|</c>. Default: null, for a comma,
    /// or for a tab in <c>text/tab-separated-values</c>.
    /// </summary>
    /// <remarks>A header that lacks the separator and has another one fails the run.</remarks>
    public string? Separator { get; set; }

    /// <summary>
    /// The compression of inputs that state none: <c>gzip</c>, <c>deflate</c> or <c>br</c>. Default: null.
    /// </summary>
    /// <remarks>An input states it with its content encoding, or as <c>application/gzip</c>.</remarks>
    public string? ContentEncoding { get; set; }

    /// <summary>Text that ends a record, up to 16 bytes. Default: null, for any line end.</summary>
    /// <remarks>With a delimiter, the parts keep their carriage returns.</remarks>
    public string? Delimiter { get; set; }

    /// <summary>Size of each record in bytes, in place of a delimiter. Default: 0, for none.</summary>
    public int RecordSize { get; set; }

    /// <summary>Maximum size of a run's decoded input in bytes. Default: 64 GiB.</summary>
    /// <remarks>For an upload, this value replaces the function's limit for request bodies.</remarks>
    public long InputMax { get; set; } = FunctionSplit.InputMaxDefault;

    /// <summary>
    /// Pattern such as <c>text_{run}</c>. A write to such a key starts a run for its value, which can be a
    /// blob. The placeholder names the run. Default: null.
    /// </summary>
    /// <remarks>
    /// After an interruption, the run continues with the missing parts. The parts are read from the value,
    /// so a change or deletion of the key before the run's end can fail the run. The run for a later write
    /// begins when the earlier run has ended.
    /// </remarks>
    public string? Key { get; set; }

    /// <summary>
    /// Whether the store keeps a copy of each response until the run ends. Set this if the function can
    /// return other lines for the same input. Default: false.
    /// </summary>
    /// <remarks>
    /// A response that another function gathers is a file on the node that has run the function. If that file
    /// is lost and has no copy, the function runs again, and its messages are discarded. Other lines then
    /// fail the run, unless no share has committed yet. A response also gets a copy if its invocation has
    /// called a function, made an immediate commit or used its database transaction.
    /// </remarks>
    public bool DurableOutput { get; set; }

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        if (target.Nearer.Manifest.Split is null)
        {
            target.Function.SplitsInput(
                Size,
                Delimiter,
                RecordSize,
                InputMax,
                Key,
                ContentType,
                Separator,
                ContentEncoding,
                DurableOutput
            );
        }
    }
}
