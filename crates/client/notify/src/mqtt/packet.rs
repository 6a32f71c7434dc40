//! The packets of MQTT 3.1.1 that a publisher needs: CONNECT, PUBLISH with `QoS` 1, PINGREQ,
//! DISCONNECT, and the responses CONNACK, PUBACK and PINGRESP. The sections are those of the OASIS
//! standard.

/// The protocol's name and level (§3.1.2.1, §3.1.2.2).
const PROTOCOL: &[u8] = b"\x00\x04MQTT\x04";

/// The flags of CONNECT: a new session (§3.1.2.4), a password and a user name (§3.1.2.8, §3.1.2.9).
const CLEAN_SESSION: u8 = 0x02;
const HAS_PASSWORD: u8 = 0x40;
const HAS_USERNAME: u8 = 0x80;

/// The flags of CONNECT for a will that is retained and has `QoS` 1 (§3.1.2.5 to §3.1.2.7).
const RETAINED_WILL: u8 = 0x2c;

/// After one and a half times this number of seconds without a packet, the broker closes the
/// connection (§3.1.2.10).
pub(super) const KEEP_ALIVE: u16 = 120;

/// The maximum size of a packet's variable part (§2.2.3), in bytes.
const MAX_LENGTH: usize = 268_435_455;

/// A value is too long for a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PacketTooLong;

/// A user name, with or without a password.
pub(super) type MqttLogin<'a> = Option<(&'a str, Option<&'a str>)>;

/// CONNECT (§3.1): a new session that ends with the connection. If that ends without DISCONNECT,
/// the broker publishes the will: a topic and its payload.
pub(super) fn connect(
    client: &str,
    will: (&str, &[u8]),
    login: MqttLogin<'_>,
) -> Result<Vec<u8>, PacketTooLong> {
    let mut flags = CLEAN_SESSION | RETAINED_WILL;
    let mut fields = vec![client.as_bytes(), will.0.as_bytes(), will.1];
    if let Some((name, password)) = login {
        flags |= HAS_USERNAME;
        fields.push(name.as_bytes());
        if let Some(password) = password {
            flags |= HAS_PASSWORD;
            fields.push(password.as_bytes());
        }
    }

    let mut body = PROTOCOL.to_vec();
    body.push(flags);
    body.extend(KEEP_ALIVE.to_be_bytes());
    for field in fields {
        write_field(field, &mut body)?;
    }
    packet(0x10, &body)
}

/// PUBLISH (§3.3) with `QoS` 1: the broker acknowledges the message. `id` must not be 0. The broker
/// stores a retained message for later subscribers, instead of the previous one (§3.3.1.3).
pub(super) fn publish(
    topic: &str,
    id: u16,
    payload: &[u8],
    is_retained: bool,
) -> Result<Vec<u8>, PacketTooLong> {
    let mut body = Vec::new();
    write_field(topic.as_bytes(), &mut body)?;
    body.extend(id.to_be_bytes());
    body.extend(payload);

    packet(0x32 | u8::from(is_retained), &body)
}

/// PINGREQ (§3.12) and its response PINGRESP (§3.13).
pub(super) const PING_REQUEST: [u8; 2] = [0xc0, 0x00];
pub(super) const PING_RESPONSE: [u8; 2] = [0xd0, 0x00];

/// DISCONNECT (§3.14).
pub(super) const DISCONNECT: [u8; 2] = [0xe0, 0x00];

/// A response to a publisher. Both kinds have four bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MqttAck {
    /// CONNACK (§3.2) with its return code, 0 for success.
    Connected(u8),
    /// PUBACK (§3.4) with the identifier of the message.
    Published(u16),
}

/// Parses a response. Returns `None` if it is not one for a publisher.
pub(super) fn parse_ack(bytes: [u8; 4]) -> Option<MqttAck> {
    match bytes {
        [0x20, 0x02, 0 | 1, code] => Some(MqttAck::Connected(code)),
        [0x40, 0x02, high, low] => Some(MqttAck::Published(u16::from_be_bytes([high, low]))),
        _ => None,
    }
}

fn write_field(bytes: &[u8], output: &mut Vec<u8>) -> Result<(), PacketTooLong> {
    let length = u16::try_from(bytes.len()).map_err(|_| PacketTooLong)?;
    output.extend(length.to_be_bytes());
    output.extend(bytes);
    Ok(())
}

fn packet(packet_type: u8, body: &[u8]) -> Result<Vec<u8>, PacketTooLong> {
    if body.len() > MAX_LENGTH {
        return Err(PacketTooLong);
    }
    let mut packet = vec![packet_type];
    let mut remaining = body.len();
    // Seven bits per byte, the lowest first. The eighth bit means that another byte follows
    // (§2.2.3).
    while remaining >= 128 {
        packet.push(remaining.to_le_bytes()[0] | 0x80);
        remaining /= 128;
    }
    packet.push(remaining.to_le_bytes()[0]);
    packet.extend(body);
    Ok(packet)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encodes_packets_as_in_the_standard() {
        assert_eq!(
            connect("c", ("t", b"w"), None).expect("fits"),
            b"\x10\x13\x00\x04MQTT\x04\x2e\x00\x78\x00\x01c\x00\x01t\x00\x01w".to_vec()
        );
        assert_eq!(
            connect("c", ("t", b"w"), Some(("u", Some("pw")))).expect("fits"),
            b"\x10\x1a\x00\x04MQTT\x04\xee\x00\x78\x00\x01c\x00\x01t\x00\x01w\x00\x01u\x00\x02pw"
                .to_vec()
        );
        assert_eq!(
            connect("c", ("t", b"w"), Some(("u", None))).expect("fits"),
            b"\x10\x16\x00\x04MQTT\x04\xae\x00\x78\x00\x01c\x00\x01t\x00\x01w\x00\x01u".to_vec()
        );
        assert_eq!(
            publish("a/b", 10, b"x", true).expect("fits"),
            b"\x33\x08\x00\x03a/b\x00\x0ax".to_vec()
        );
        assert_eq!(
            publish("a", 1, b"", false).expect("fits"),
            b"\x32\x05\x00\x01a\x00\x01".to_vec()
        );
    }

    #[test]
    fn encodes_lengths_as_in_the_standard() {
        for (length, encoded) in [
            (0, &[0x00][..]),
            (127, &[0x7f]),
            (128, &[0x80, 0x01]),
            (16_383, &[0xff, 0x7f]),
            (16_384, &[0x80, 0x80, 0x01]),
            (2_097_151, &[0xff, 0xff, 0x7f]),
            (2_097_152, &[0x80, 0x80, 0x80, 0x01]),
        ] {
            let packet = packet(0x30, &vec![0; length]).expect("fits");
            assert_eq!(&packet[1..=encoded.len()], encoded, "{length}");
            assert_eq!(packet.len(), 1 + encoded.len() + length);
        }
        assert_eq!(publish(&"t".repeat(65_536), 1, b"", false), Err(PacketTooLong));
    }

    #[test]
    fn parses_only_the_responses_for_a_publisher() {
        assert_eq!(parse_ack([0x20, 2, 0, 0]), Some(MqttAck::Connected(0)));
        assert_eq!(parse_ack([0x20, 2, 0, 5]), Some(MqttAck::Connected(5)));
        assert_eq!(parse_ack([0x40, 2, 1, 2]), Some(MqttAck::Published(258)));
        for other in [[0x20, 2, 2, 0], [0x20, 3, 0, 0], [0x50, 2, 0, 1], [0x48, 0x54, 0x54, 0x50]] {
            assert_eq!(parse_ack(other), None, "{other:?}");
        }
    }
}
