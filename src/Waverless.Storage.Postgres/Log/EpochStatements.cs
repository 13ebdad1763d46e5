namespace Waverless.Storage.Postgres.Log;

/// <summary>SQL for the records that prove which commits the log of the partition <c>p</c> has.</summary>
/// <remarks>
/// The record <c>epoch/PARTITION/EPOCH</c> has a random id, to which the next owner adds the epoch's last
/// revision. An epoch has one writer, which never repeats a revision. If a log has the id, and the epoch
/// reaches a revision, all commits up to that revision are therefore the same as when the id was read.
/// Owners of 1.2.0 write no records. Followers add the id, but an epoch that such an owner has ended
/// proves nothing.
/// </remarks>
internal static class EpochStatements
{
    /// <summary>The id of the current epoch, or an empty text.</summary>
    public const string CurrentId = $"""
        coalesce((SELECT {Id} FROM wv_record r WHERE r.partition = 0 AND r.key = {Key}p.epoch{KeyEnd}), '')
        """;

    /// <summary>Whether the epoch $4 has the id $5, and reaches the revision $6.</summary>
    public const string Reaches = $"""
        (SELECT {Id} = $5 AND $6 <= CASE WHEN p.epoch = $4 THEN {LogStatements.Head}
            ELSE nullif(split_part(convert_from(r.value, 'UTF8'), ' ', 2), '')::bigint END
        FROM wv_record r WHERE r.partition = 0 AND r.key = {Key}$4{KeyEnd})
        """;

    /// <summary>Gives the current epoch the id $3 unless it has one. Returns the epoch's id.</summary>
    public const string Identify = $"{Insert} r.value RETURNING {Id}";

    /// <summary>Parts of a <c>WITH</c> that record a new epoch with the id $3, and keep 16 epochs.</summary>
    /// <remarks>They need the partition as <c>p</c>, and its earlier epoch in <c>former</c>.</remarks>
    public const string Begin = $"""
        begun AS (
            {Insert} excluded.value
        ), ended AS (
            UPDATE wv_record r SET value = convert_to({Id} || ' ' || (SELECT revision FROM p), 'UTF8')
            WHERE partition = 0 AND key = (SELECT {Key}former.epoch{KeyEnd} FROM p, former)
        ), forgotten AS (
            DELETE FROM wv_record
            WHERE partition = 0 AND key >= (SELECT {Key}0{KeyEnd} FROM p)
                AND key < (
                    SELECT r.key FROM wv_record r
                    WHERE r.partition = 0 AND r.key >= (SELECT {Key}0{KeyEnd} FROM p)
                        AND r.key < (SELECT {Key}p.epoch{KeyEnd} FROM p)
                    ORDER BY r.key DESC OFFSET 14 LIMIT 1
                )
        )
        """;

    private const string Insert = $"""
        INSERT INTO wv_record AS r (partition, key, value)
        SELECT 0, {Key}p.epoch{KeyEnd}, convert_to($3, 'UTF8') FROM p
        ON CONFLICT (partition, key) DO UPDATE SET value =
        """;

    private const string Id = "split_part(convert_from(r.value, 'UTF8'), ' ', 1)";
    private const string Key = "convert_to('epoch/' || p.id || '/' || lpad(to_hex(";
    private const string KeyEnd = "), 16, '0'), 'UTF8')";

    public static string NewId() => Guid.NewGuid().ToString("N");
}
