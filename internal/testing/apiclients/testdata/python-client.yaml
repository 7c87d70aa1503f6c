post_hooks: [] # they only format the code
