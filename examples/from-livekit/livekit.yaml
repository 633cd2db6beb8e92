port: 7880
key_file: keys.yaml
redis:
  address: 127.0.0.1:6379
room:
  empty_timeout: 600
  max_participants: 50
webhook:
  api_key: meetings
  urls:
    - http://127.0.0.1:3001/webhook
logging:
  level: info
